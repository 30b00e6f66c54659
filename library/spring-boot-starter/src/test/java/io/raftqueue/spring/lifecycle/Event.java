package io.raftqueue.spring.lifecycle;

import io.raftqueue.spring.lifecycle.Platform.Instance;
import io.raftqueue.spring.lifecycle.Service.Failure;
import java.time.Duration;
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
            platform.startAll(random.nextBoolean() ? current : current.other());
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
            order.get(0).loseDisk();
            order.get(0).start(current);
        }
    };

    /** Running instances notice another version at their next comparison with the cluster. Those are 5 s apart. */
    private static final Duration LONGER_THAN_A_COMPARISON = Duration.ofSeconds(7);

    /** A value that no instance claims is replaced after 15 s, at the next comparison. */
    private static final Duration LONGER_THAN_A_HANDOVER = Duration.ofSeconds(21);

    /** @param order the instances, shuffled */
    abstract void run(Platform platform, List<Instance> order, Version current, Random random) throws Exception;

    boolean isFault() {
        return this == KILL || this == LOST_DISK;
    }
}
