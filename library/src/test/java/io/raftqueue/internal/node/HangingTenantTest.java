package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The handlers of a tenant that was quick begin to hang, on a real node. */
@Tag("slow")
class HangingTenantTest {
    private static final int GOOD = 400;

    @ParameterizedTest
    @CsvSource({
        "2, 0, false, 1",
        "2, 0, false, 5",
        "2, 10, true, 5",
        "3, 0, true, 5",
        "3, 100, false, 1",
        "8, 100, false, 1",
        "2, 0, true, 1",
        "2, 100, true, 1",
        "4, 0, true, 1",
        "8, 100, true, 1"
    })
    void theOtherTenantKeepsAHandler(int concurrency, int quickBefore, boolean remote, int goodTenants)
            throws Exception {
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http = Loopback.serve(node);
                var client = Loopback.connect(http.address())) {
            RaftQueue<String> queue = (remote ? client : node).queue("jobs", PayloadCodec.string());
            SendOptions bad = SendOptions.none().tenant("bad");
            queue.sendAll(Collections.nCopies(quickBefore + 1, "quick"), each -> bad);
            queue.sendAll(Collections.nCopies(100, "hangs"), each -> bad);
            var sent = new AtomicInteger();
            queue.sendAll(
                    Collections.nCopies(GOOD, "good"),
                    each -> SendOptions.none().tenant(each + sent.getAndIncrement() % goodTenants));
            var good = new CountDownLatch(GOOD - concurrency);
            var end = new CountDownLatch(1);
            var hanging = new AtomicInteger();

            try (Worker worker = queue.subscribe(concurrency, delivery -> {
                if (delivery.payload().equals("hangs")) {
                    hanging.incrementAndGet();
                    end.await();
                } else if (delivery.payload().equals("good")) {
                    good.countDown();
                }
            })) {
                boolean served = good.await(60, TimeUnit.SECONDS);
                String state = good.getCount() + " left, " + hanging + " hanging";
                end.countDown();
                assertThat(served).as(state).isTrue();
            }
        }
    }

    /** The queue sees the other leases of a batch or of a crashed worker, although they stand for no further handler. */
    @ParameterizedTest
    @CsvSource({"40, 10, 0, 0", "5, 1, 0, 1", "40, 1, 10, 0"})
    void manyTenantsKeepOneOfTwoHandlers(int tenants, int batch, int prefetch, int abandoned) throws Exception {
        try (RaftNode node = RaftNode.temporary()) {
            RaftQueue<String> queue = node.queue("jobs", PayloadCodec.string());
            for (int i = 0; i < abandoned; i++) {
                queue.send("abandoned", SendOptions.none().tenant("other"));
                assertThat(queue.lease(Duration.ZERO)).isNotNull();
            }
            queue.sendAll(
                    Collections.nCopies(100, "hangs"),
                    each -> SendOptions.none().tenant("bad"));
            var sent = new AtomicInteger();
            for (int i = 0; i < 3; i++) {
                queue.sendAll(
                        Collections.nCopies(20 * tenants, "good"),
                        each -> SendOptions.none().tenant(each + sent.getAndIncrement() % tenants));
            }
            var good = new AtomicInteger();
            var hanging = new AtomicInteger();
            var served = new CompletableFuture<Boolean>().completeOnTimeout(false, 60, TimeUnit.SECONDS);
            try (Worker worker =
                    queue.subscribe(WorkerOptions.of(2).prefetch(prefetch), batch, Duration.ZERO, deliveries -> {
                        if (deliveries.all().stream()
                                .anyMatch(each -> each.payload().equals("hangs"))) {
                            if (hanging.incrementAndGet() == 2) {
                                served.complete(false);
                            }
                            served.get();
                        } else if (good.addAndGet(deliveries.all().size()) > 30 * tenants) {
                            served.complete(true);
                        }
                    })) {
                assertThat(served.get())
                        .as("%s served, %s hanging", good, hanging)
                        .isTrue();
            }
        }
    }
}
