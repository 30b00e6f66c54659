package io.raftqueue.internal.node;

import static io.raftqueue.simulation.Racing.check;
import static io.raftqueue.simulation.Racing.together;

import io.raftqueue.Deliveries;
import io.raftqueue.ErrorCode;
import io.raftqueue.Message;
import io.raftqueue.RaftQueue;
import io.raftqueue.Settlement;
import io.raftqueue.Settlement.Kind;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.spi.JobTransactions;
import io.raftqueue.simulation.Race;
import io.raftqueue.simulation.Racing.Actor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/** Several threads use one delivery of a real node. Each schedule does so with several deliveries, because a node is costly. */
@SuppressWarnings("ThreadPriorityCheck") // a yield lets the controlled scheduler switch
class LeasedMessageRaces {
    private static final int DELIVERIES = 6;
    private static final PayloadCodec<String> TEXT = PayloadCodec.string();

    private final RacingNode racing = new RacingNode();
    private final RaftQueue<String> queue =
            racing.node.queue(RacingNode.QUEUE, PayloadCodec.of("text/plain", text -> new byte[1], this::decode));
    private Runnable onDecode = () -> {};

    private interface Trial {
        void run(LeasedMessage<String> message) throws Exception;
    }

    private void withEachDelivery(Trial trial) throws Exception {
        try (racing) {
            queue.sendAll(Collections.nCopies(DELIVERIES, "job"));
            Deliveries<String> all = queue.lease(DELIVERIES, Duration.ZERO);
            check(all.all().size() == DELIVERIES, "leased %s", all.all());
            for (var delivery : all) {
                trial.run((LeasedMessage<String>) delivery);
            }
        }
    }

    private String decode(byte[] bytes) {
        Thread.yield();
        onDecode.run();
        return "job";
    }

    private RacingNode.History history(LeasedMessage<String> message) {
        return racing.history(message.deliveryId());
    }

    @Race(schedules = 8)
    void whatItCreatesOnFirstUseExistsOnce(SplittableRandom random) throws Exception {
        withEachDelivery(message -> {
            switch (random.nextInt(3)) {
                case 0 -> decodeTogether(message);
                case 1 -> resumeTogether(message);
                default -> reportTogether(message);
            }
        });
    }

    private void decodeTogether(LeasedMessage<String> message) throws InterruptedException {
        int[] decodings = {0};
        onDecode = () -> decodings[0]++;
        List<Message<String>> decoded = new ArrayList<>();
        Actor read = () -> {
            decoded.add(message.message());
            check(message.wasPayloadAccessed(), "its batch would release it");
        };
        together(read, read);
        check(decodings[0] == 1 && decoded.get(0).equals(decoded.get(1)), "decoded %d times", decodings[0]);
    }

    private void resumeTogether(LeasedMessage<String> message) throws InterruptedException {
        List<Object> followed = new ArrayList<>();
        int[] reads = {0};
        racing.node.followTransactions(() -> {
            Thread.yield();
            followed.add(message);
            return new JobTransactions() {
                @Override
                public void onCheckpointRead() {
                    reads[0]++;
                }
            };
        });
        together(() -> message.checkpoint(TEXT), () -> message.checkpoint(TEXT));
        check(followed.size() == 1 && reads[0] == 2, "%d followers saw %d reads", followed.size(), reads[0]);
    }

    private void reportTogether(LeasedMessage<String> message) throws InterruptedException {
        together(() -> message.progress("one", TEXT), () -> message.progress("other", TEXT));
        racing.awaitCalm();
        check(history(message).progress.size() == 1, "one second has the writes %s", history(message).progress);
        message.progress("last", TEXT);
        message.release();
        check(history(message).lastProgress().equals("last"), "the checkpoint is of %s", history(message).progress);
    }

    /** A thread that finds its response already there records it itself, so two threads may do that at once. */
    @Race(schedules = 5)
    void anExtensionNeverShortensTheLease(SplittableRandom random) throws Exception {
        withEachDelivery(message -> {
            boolean direct = random.nextBoolean();
            Actor[] actors = new Actor[2];
            for (int i = 0; i < actors.length; i++) {
                Duration time = Duration.ofMinutes(1 + random.nextInt(60));
                actors[i] = () -> {
                    long deadline = racing.clock.leaseNanoTime() + time.toNanos();
                    if (direct) {
                        message.onExtended(deadline);
                    } else {
                        message.extend(time);
                    }
                    check(message.leaseDeadline() >= deadline, "an extension is not recorded");
                    racing.awaitCalm();
                    check(message.leaseDeadline() >= deadline, "the other extension has shortened the lease");
                };
            }
            together(actors);
            check(!message.isSettled() && !message.hasEnded(), "an extension has settled it");
        });
    }

    /** One thread settles it. Others do what its worker does meanwhile, or hold its monitor in the application's codec. */
    @Race(schedules = 10)
    void aSettlementIsNeverUndoneOrRepeated(SplittableRandom random) throws Exception {
        withEachDelivery(message -> {
            Kind kind = List.of(Kind.ACK, Kind.NACK, Kind.RELEASE, Kind.REJECT).get(random.nextInt(4));
            int variant = random.nextInt(3);
            var settled = new Semaphore(0);
            onDecode = settled::acquireUninterruptibly;
            Actor settle = () -> {
                settle(message, kind, variant);
                settled.release();
            };
            Actor beside = switch (random.nextInt(4)) {
                case 0 -> message::payload;
                case 1 ->
                    () -> leases().extend(List.of(message), 60_000_000_000L).join();
                case 2 -> () -> message.settleAsync(Settlement.extend(Duration.ofMinutes(1)));
                default -> () -> observe(message, kind == Kind.ACK && variant == 2);
            };
            together(settle, beside);
            racing.awaitCalm();
            message.close();

            check(history(message).settlements.equals(List.of(kind)), "%s: %s", kind, history(message).settlements);
            check(message.isSettled() && message.hasEnded(), "%s has not ended it", kind);
        });
    }

    private Leases<String> leases() {
        return ((ReplicatedQueue<String>) queue).leases;
    }

    private void settle(LeasedMessage<String> message, Kind kind, int variant) {
        CompletableFuture<?> done = CompletableFuture.completedFuture(null);
        if (variant == 0) {
            done = message.settleAsync(new Settlement(kind, null, null));
        } else if (kind == Kind.ACK && variant == 1) {
            leases().asBatch(List.of(message)).ackAll();
        } else if (kind == Kind.ACK) {
            message.ack(sends -> {});
        } else if (kind == Kind.NACK) {
            message.close();
        } else if (kind == Kind.RELEASE) {
            message.release();
        } else {
            message.reject("no");
        }
        check(message.isSettledWithoutDoubt() && !message.isLeftToWorker(), "its worker would settle it too");
        check(message.isReturned() == (kind == Kind.NACK || kind == Kind.RELEASE), "%s misleads its run", kind);
        message.close();
        done.join();
        check(message.hasEnded(), "the response has not ended it");
    }

    /** A worker awaits and repeats the attempt of a message that it finds settled. */
    private static void observe(LeasedMessage<String> message, boolean withSends) {
        boolean settled = false;
        boolean ended = false;
        for (int i = 0; i < 3; i++) {
            boolean nowSettled = message.isSettled();
            boolean nowEnded = message.hasEnded();
            check((nowSettled || !settled) && (nowEnded || !ended), "it is open again");
            check(!nowSettled || withSends || message.lastAttempt() != null, "it is settled without an attempt");
            settled = nowSettled;
            ended = nowEnded;
        }
    }

    /** A handler reports until a shutdown or a cancellation stops it, and then fails. */
    @Race(schedules = 5)
    void aHandlerThatIsStoppedKeepsItsProgressAndItsDelivery(SplittableRandom random) throws Exception {
        withEachDelivery(message -> {
            boolean cancels = random.nextInt(3) == 0;
            boolean uncounted = random.nextInt(4) != 0;
            String[] accepted = {""};
            boolean[] stopped = {false};
            Actor handler = () -> {
                try {
                    for (String step : List.of("1", "2", "3")) {
                        message.progress(step, TEXT);
                        accepted[0] = step;
                    }
                } catch (StaleDeliveryException e) {
                    stopped[0] = true;
                    check(message.isStoppedBy(e), "its worker would count a failure");
                    check(cancels == (e.errorCause().code() == ErrorCode.CANCELLED), "it was stopped by %s", e);
                }
                message.nack();
            };
            together(handler, cancels ? () -> cancel(message) : () -> message.onDrainTimeout(uncounted));

            List<Kind> settlements = history(message).settlements;
            check(settlements.size() == 1, "settled by %s", settlements);
            if (!cancels) {
                check(history(message).lastProgress().equals(accepted[0]), "stored %s", history(message).progress);
                Kind expected = uncounted ? Kind.RELEASE : Kind.NACK;
                check(settlements.get(0) == expected || (uncounted && !stopped[0]), "settled by %s", settlements);
            }
        });
    }

    private void cancel(LeasedMessage<String> message) {
        queue.cancel(message.id());
        leases().extend(List.of(message), 60_000_000_000L).join();
        check(message.isCancelled() || message.hasEnded(), "the extension has not found the cancellation");
    }
}
