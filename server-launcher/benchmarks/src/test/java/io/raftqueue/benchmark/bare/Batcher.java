package io.raftqueue.benchmark.bare;

import io.raftqueue.system.harness.DrivenJvm;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** Passes all bodies that wait to a writer at once, on a thread of its own. It never waits for more. */
final class Batcher {
    static final int MAX_BODIES = 4_096;

    interface Writer {
        void write(List<byte[]> batch) throws IOException;
    }

    private final BlockingQueue<byte[]> waiting = new LinkedBlockingQueue<>();

    private Batcher() {}

    static Batcher start(String name, Writer writer) {
        var batcher = new Batcher();
        new Thread(() -> batcher.run(writer), name).start();
        return batcher;
    }

    void add(byte[] body) {
        waiting.add(body);
    }

    private void run(Writer writer) {
        List<byte[]> batch = new ArrayList<>();
        try {
            while (true) {
                batch.add(waiting.take());
                waiting.drainTo(batch, MAX_BODIES - 1);
                writer.write(batch);
                batch.clear();
            }
        } catch (IOException | InterruptedException e) {
            DrivenJvm.halt(e);
        }
    }
}
