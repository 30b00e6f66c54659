package io.raftqueue.internal.consensus;

import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Each mutant disables one safeguard, and must be caught by the simulation's checks or by a directed scenario. */
public enum Mutant {
    COMPARES_ONLY_THE_FIRST_TERM("C3", new BuiltInEngine.Rules() {
        @Override
        boolean comparesEveryTerm() {
            return false;
        }
    }),
    TRUSTS_UNVERIFIED_TAILS("C2 C8", new RaftRules() {
        @Override
        boolean trustsOnlyVerified() {
            return false;
        }
    }),
    COUNTS_ITSELF_BEFORE_DURABLE("durable", new BuiltInEngine.Rules() {
        @Override
        boolean selfCountsOnlyWhenDurable() {
            return false;
        }
    }),
    ACKS_BEFORE_FSYNC("durable", new RaftRules() {
        @Override
        boolean followersAckOnlyDurable() {
            return false;
        }
    }),
    COMMITS_OLD_TERMS_BY_COUNTING("C4", new BuiltInEngine.Rules() {
        @Override
        boolean commitsOnlyCurrentTerm() {
            return false;
        }
    }),
    READS_BEFORE_THE_NO_OP("C4", new RaftRules() {
        @Override
        boolean readsWaitForNoOp() {
            return false;
        }
    }),
    READS_WITHOUT_A_ROUND("C1", new RaftRules() {
        @Override
        boolean readsNeedRound() {
            return false;
        }
    }),
    VOTES_WITHOUT_COMPARING_LOGS("E1", new RaftRules() {
        @Override
        boolean votersCompareLogs() {
            return false;
        }
    }),
    VOTES_TWICE("E4", new BuiltInEngine.Rules() {
        @Override
        boolean votesOnce() {
            return false;
        }
    }),
    COUNTS_VOTES_OF_OTHER_TERMS("E3", new BuiltInEngine.Rules() {
        @Override
        boolean dropsVotesOfOtherTerms() {
            return false;
        }
    }),
    USES_THE_COMMITTED_CONFIGURATION("E5", new RaftRules() {
        @Override
        boolean newestConfigurationCounts() {
            return false;
        }
    }),
    CHANGES_CONFIGURATION_AT_ANY_TIME("E5", new RaftRules() {
        @Override
        boolean changesAreSafe() {
            return false;
        }
    }),
    STOPS_CAMPAIGNING_WHEN_REMOVED("4.2.2", new RaftRules() {
        @Override
        boolean removedCampaignUntilCommitted() {
            return false;
        }
    }),
    COUNTS_LEARNERS("E8", new RaftRules() {
        @Override
        boolean countsOnlyVoters() {
            return false;
        }
    }),
    IGNORES_SNAPSHOT_CONFIGURATION("E10", new RaftRules() {
        @Override
        boolean adoptsSnapshotConfiguration() {
            return false;
        }
    }),
    INSTALLS_STALE_SNAPSHOTS("snapshot", new RaftRules() {
        @Override
        boolean ignoresStaleSnapshots() {
            return false;
        }
    }),
    ACCEPTS_MESSAGES_FOR_PREVIOUS_INCARNATION("E13", new RaftRules() {
        @Override
        boolean checksIncarnation() {
            return false;
        }
    }),
    NEVER_RESPONDS_TO_STALE_LEADERS("E7", new RaftRules() {
        @Override
        boolean respondsToStaleTerms() {
            return false;
        }
    }),
    NEVER_RESENDS("C7", new RaftRules() {
        @Override
        boolean resendsByTimer() {
            return false;
        }
    }),
    LEADS_WITHOUT_QUORUM("step-down", new RaftRules() {
        @Override
        boolean checksQuorum() {
            return false;
        }
    }),
    DISRUPTS_LIVE_LEADERS("E6", new RaftRules() {
        @Override
        boolean sticksToLiveLeader() {
            return false;
        }
    }),
    ACCEPTS_OTHER_CLUSTERS("E12", new RaftRules() {
        @Override
        boolean checksCluster() {
            return false;
        }
    }),
    SENDS_WITHOUT_BOUND("C9", new RaftRules() {
        @Override
        boolean boundsWindow() {
            return false;
        }
    }),
    FORGETS_ITS_VOTE("E4", c -> c.forgetsVotes = true),
    KNOWS_MEMBERS_BY_NAME_ONLY("E13", c -> c.identityByName = true),
    SESSIONS_OFF("sessions", c -> c.sessions = false),
    LAST_IN_FIRST_OUT("the checker", c -> c.lastInFirstOut = true);

    /** A mutation of the test harness rather than of Raft, applied to each cluster created with these rules. */
    static final class Harness extends RaftRules {
        private final Consumer<SimulatedCluster> change;

        Harness(Consumer<SimulatedCluster> change) {
            this.change = change;
        }

        void prepare(SimulatedCluster cluster) {
            change.accept(cluster);
        }
    }

    public final String row;
    final RaftRules rules;

    Mutant(String row, RaftRules rules) {
        this.row = row;
        this.rules = rules;
    }

    Mutant(String row, Consumer<SimulatedCluster> change) {
        this(row, new Harness(change));
    }

    /**
     * Whether this mutates {@link RaftRules}, so that a whole node can run with it, rather than this package's harness.
     */
    public boolean isRule() {
        return !(rules instanceof Harness);
    }

    /** Creates a consensus module with this mutation. */
    public Consensus consensus(
            ConsensusOptions options,
            UUID self,
            RaftStorage storage,
            RaftOutbox outbox,
            ConsensusListener listener,
            RandomGenerator random,
            RaftEngine.Factory engine) {
        SimulatedEngine own = SimulatedEngine.of(rules);
        RaftEngine.Factory mutated = own == SimulatedEngine.RELEASED ? own.newFactory("") : engine;
        return new Consensus(options, self, storage, outbox, listener, random, mutated, rules);
    }

    /** Returns the first scenario that catches this mutant, with the reason, or null if none does. */
    @Nullable
    public String caughtByScenario() {
        for (RaftScenario scenario : RaftScenario.all()) {
            String failure = scenario.run(rules);
            if (failure != null) {
                return scenario + " | " + failure;
            }
        }
        return null;
    }

    /** Returns the first schedule that catches this mutant with a safety violation, or null if none does. */
    @Nullable
    String caughtBySchedule(long firstSeed, int maxSchedules) {
        Campaign c = Campaign.run(firstSeed, maxSchedules, Mutant::unsafe, seed -> new Schedule(seed, 3, rules));
        List<Schedule.Outcome> failures = c.failures;
        return failures.isEmpty()
                ? null
                : "after " + c.schedules + " | " + failures.get(0).violations().get(0);
    }

    /** Whether safety was violated. A stalled cluster, a crash or a timeout does not count. */
    private static boolean unsafe(Schedule.Outcome o) {
        return o.violations().stream().anyMatch(v -> !v.startsWith("stuck") && !v.startsWith("a server stopped"));
    }

    /** Takes the maximum number of schedules per mutant, and the first seed. */
    public static void main(String[] args) {
        int maxSchedules = args.length > 0 ? Integer.parseInt(args[0]) : 200_000;
        long first = args.length > 1 ? Long.parseLong(args[1]) : 1;
        for (Mutant m : values()) {
            System.out.println(m.report(maxSchedules, first));
        }
    }

    /** Returns one row of the report. */
    String report(int maxSchedules, long firstSeed) {
        String schedule = caughtBySchedule(firstSeed, maxSchedules);
        return String.format(
                "%-42s %-9s campaign: %s%n%-52s scenario: %s",
                this, row, schedule == null ? "not within " + maxSchedules : schedule, "", caughtByScenario());
    }
}
