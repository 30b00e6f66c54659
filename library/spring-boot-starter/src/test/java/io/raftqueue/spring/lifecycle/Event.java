package io.raftqueue.spring.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.spring.lifecycle.Service.Failure;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** What happens in the life of a service. Before and after each event, three ready instances run the same version. */
enum Event {
    ROLLING_UPDATE {
        @Override
        void run(Platform platform, List<Instance> order, Version current, Random random) throws Exception {
            for (Instance instance : order) {
                instance.restart(current.other());
            }
        }
    },
    /** One instance tries the other version, and is withdrawn. */
    CANARY {
        @Override
        void run(Platform platform, List<Instance> order, Version current, Random random) throws Exception {
            Instance canary = order.get(0);
            canary.restart(current.other());
            platform.awaitTraffic(LONGER_THAN_A_COMPARISON);
            canary.stop();
            platform.awaitSettings(current);
            platform.awaitTraffic(Duration.ofSeconds(1));
            canary.start(current);
        }
    },
    /** A rollout pauses after two instances. The machine of the first is drained, and then both are rolled back. */
    ROLLBACK {
        @Override
        void run(Platform platform, List<Instance> order, Version current, Random random) throws Exception {
            order.get(0).restart(current.other());
            order.get(1).restart(current.other());
            order.get(0).stop();
            platform.awaitTraffic(LONGER_THAN_A_HANDOVER);
            platform.awaitSettings(current.other());
            order.get(0).start(current);
            order.get(0).awaitReady();
            order.get(1).restart(current);
        }
    },
    FAILED_START {
        @Override
        void run(Platform platform, List<Instance> order, Version current, Random random) throws Exception {
            Instance instance = order.get(0);
            instance.stop();
            instance.failToStart(current.other(), random.nextBoolean() ? Failure.RUNNER : Failure.READY_LISTENER);
            platform.awaitTraffic(Duration.ofSeconds(1));
            platform.awaitSettings(current);
            instance.start(current);
        }
    },
    STOP_ALL {
        @Override
        void run(Platform platform, List<Instance> order, Version current, Random random) throws Exception {
            order.forEach(Instance::signalStop);
            for (Instance instance : order) {
                instance.awaitStopped();
            }
            Version next = random.nextBoolean() ? current : current.other();
            for (Instance instance : order) {
                instance.start(next);
            }
        }
    },
    SCALE_OUT_AND_IN {
        @Override
        void run(Platform platform, List<Instance> order, Version current, Random random) throws Exception {
            scaleOutAndIn(platform, random.nextInt(4, 8), current, random);
        }
    },
    /** Too expensive for a random sequence. */
    SCALE_TO_THE_LIMIT {
        @Override
        void run(Platform platform, List<Instance> order, Version current, Random random) throws Exception {
            scaleOutAndIn(platform, 16, current, random);
        }
    },
    /** All instances stop at once, perhaps with standbys among them, and only the listed ones return. */
    SCALE_TO_ZERO {
        @Override
        void run(Platform platform, List<Instance> order, Version current, Random random) throws Exception {
            platform.add(random.nextInt(3), current);
            platform.remove(platform.instances());
            platform.add(Platform.SIZE, current);
        }
    },
    /** A rolling update in which a new instance becomes ready before an old one stops and loses its disk. */
    ROLLING_REPLACEMENT {
        @Override
        void run(Platform platform, List<Instance> order, Version current, Random random) throws Exception {
            for (Instance instance : order) {
                platform.add(1, current.other());
                platform.remove(List.of(instance));
            }
        }
    },
    /** Once three new instances are ready, the old ones stop at once and lose their disks. */
    BLUE_BESIDE_GREEN {
        @Override
        void run(Platform platform, List<Instance> order, Version current, Random random) throws Exception {
            platform.add(Platform.SIZE, current.other());
            platform.remove(order);
        }
    },
    KILL {
        @Override
        void run(Platform platform, List<Instance> order, Version current, Random random) throws Exception {
            order.get(0).kill();
            order.get(0).start(current);
        }
    },
    LOST_DISK {
        @Override
        void run(Platform platform, List<Instance> order, Version current, Random random) throws Exception {
            order.get(0).kill();
            order.get(0).disk.erase();
            order.get(0).start(current);
        }
    },
    /** Another program fills a disk for a while. A deployment may restart the instance meanwhile. */
    FULL_DISK {
        @Override
        void run(Platform platform, List<Instance> order, Version current, Random random) throws Exception {
            Instance instance = order.get(0);
            instance.disk.fill();
            platform.awaitTraffic(Duration.ofSeconds(3));
            if (random.nextBoolean()) {
                instance.stop();
                instance.start(current);
                platform.awaitTraffic(LONGER_THAN_A_COMPARISON);
            }
            instance.disk.free();
        }
    },
    /** A bit flips in an old message, a recent entry or the snapshot, and the next deployment starts the instance on that disk. */
    DAMAGED_FILE {
        @Override
        void run(Platform platform, List<Instance> order, Version current, Random random) throws Exception {
            Instance instance = order.get(0);
            Disk disk = instance.disk;
            String old = Archive.beginning(random.nextInt(Archive.SEALED));
            platform.awaitThat(instance.name() + " stores " + old, () -> disk.stores(old));
            instance.stop();
            boolean damaged = switch (random.nextInt(4)) {
                case 0 -> disk.damage("quick/" + instance.name() + "/");
                case 1 -> disk.damageFiles(".snap");
                default -> false;
            };
            assertThat(damaged || disk.damage(old)).as("something was damaged").isTrue();
            instance.start(current);
            instance.awaitReady();
            platform.awaitThat(instance.name() + " stores " + old + " again", () -> disk.stores(old));
        }
    },
    /** A standby must take the vote of a machine that never returns, so that the cluster survives a second failure. */
    LOST_MACHINE {
        @Override
        void run(Platform platform, List<Instance> order, Version current, Random random) throws Exception {
            List<Instance> standby = platform.add(1, current);
            Instance lost = anyOf(platform.awaitVoters(), random);
            lost.kill();
            lost.disk.erase();
            if (platform.layout() == Layout.NEW_NAMES) {
                platform.abandon(lost);
            }
            long killedAt = System.nanoTime();
            Instance second = anyOf(platform.awaitVoters(), random);
            platform.recordReplacement(Duration.ofNanos(System.nanoTime() - killedAt));
            second.kill();
            platform.awaitTraffic(Duration.ofSeconds(2));
            second.start(current);
            if (platform.layout() == Layout.STATEFUL_SET) {
                second.awaitReady();
                lost.start(current); // on a new machine
                lost.awaitReady();
                platform.remove(standby);
            }
        }
    };

    /** Running instances notice another version at their next comparison with the cluster. Those are 5 s apart. */
    private static final Duration LONGER_THAN_A_COMPARISON = Duration.ofSeconds(7);

    /** A value that no instance claims is replaced after 15 s, at the next comparison. */
    private static final Duration LONGER_THAN_A_HANDOVER = Duration.ofSeconds(21);

    /** @param order the instances, shuffled */
    abstract void run(Platform platform, List<Instance> order, Version current, Random random) throws Exception;

    /** Whether a process is killed or a disk fails. In all other events, processes stop gracefully. */
    boolean isFault() {
        return switch (this) {
            case KILL, LOST_DISK, FULL_DISK, DAMAGED_FILE, LOST_MACHINE -> true;
            case ROLLING_UPDATE,
                    CANARY,
                    ROLLBACK,
                    FAILED_START,
                    STOP_ALL,
                    SCALE_OUT_AND_IN,
                    SCALE_TO_THE_LIMIT,
                    SCALE_TO_ZERO,
                    ROLLING_REPLACEMENT,
                    BLUE_BESIDE_GREEN -> false;
        };
    }

    /** Whether a random sequence may contain this event. */
    boolean occursIn(Layout layout) {
        return switch (this) {
            case SCALE_TO_THE_LIMIT -> false;
            case SCALE_OUT_AND_IN, LOST_MACHINE -> layout != Layout.FIXED;
            case SCALE_TO_ZERO -> layout == Layout.STATEFUL_SET;
            case ROLLING_REPLACEMENT, BLUE_BESIDE_GREEN -> layout == Layout.NEW_NAMES;
            default -> true;
        };
    }

    /** The surplus instances stop at once: the last pods of a StatefulSet, and otherwise any. */
    private static void scaleOutAndIn(Platform platform, int size, Version version, Random random)
            throws IOException, InterruptedException {
        platform.add(size - Platform.SIZE, version);
        platform.awaitFullRedundancy();
        platform.awaitTraffic(Duration.ofSeconds(1));
        List<Instance> all = new ArrayList<>(platform.instances());
        if (platform.layout() == Layout.NEW_NAMES) {
            Collections.shuffle(all, random);
        }
        platform.remove(all.subList(Platform.SIZE, size));
    }

    private static Instance anyOf(List<Instance> instances, Random random) {
        return instances.get(random.nextInt(instances.size()));
    }
}
