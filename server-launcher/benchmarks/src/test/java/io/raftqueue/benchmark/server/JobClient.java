package io.raftqueue.benchmark.server;

import io.raftqueue.RaftQueueClient;
import io.raftqueue.Tls;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.system.harness.DrivenJvm;
import java.nio.file.Path;

/** A JVM that runs {@link JobLoad} through a Java client with its defaults. */
final class JobClient {
    private JobClient() {}

    /** The arguments are the address of a member and, for TLS, the file of the authority. */
    public static void main(String[] arguments) throws Exception {
        DrivenJvm.serve(() -> new JobLoad(new EmbeddedRaftQueue(open(arguments).queue("jobs", PayloadCodec.bytes()))));
    }

    private static RaftQueueClient open(String[] arguments) {
        return arguments.length == 1
                ? RaftQueueClient.builder().to("http://" + arguments[0]).open()
                : RaftQueueClient.builder()
                        .to("https://" + arguments[0])
                        .tls(Tls.trust(Path.of(arguments[1])))
                        .open();
    }
}
