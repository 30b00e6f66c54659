package io.raftqueue.benchmark.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.faults.FaultyDisk;
import io.raftqueue.system.harness.DrivenJvm;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Measures the {@link JobLoad} of one JVM. It fails if the system made too few slow fsyncs to be durable.
 *
 * @param pids the processes whose CPU time counts, with that of their running children
 */
record JobApplication(DrivenJvm jvm, FaultyDisk disk, List<Long> pids) {
    /** @param allocatedBytes in the application's JVM */
    record Phase(long nanos, Latency latency, long cpuNanos, long allocatedBytes) {
        int jobs() {
            return latency.samples();
        }

        double jobsPerSecond() {
            return jobs() * 1e9 / nanos;
        }

        double cpuMicrosPerJob() {
            return cpuNanos / 1e3 / jobs();
        }
    }

    Phase run(int perSecond, long nanos) throws IOException {
        long allocatedBefore = allocatedBytes(); // comes first, because it waits for a new JVM to start
        long fsyncsBefore = disk.count(FaultyDisk.Count.SLOWED_FSYNCS);
        long cpuBefore = cpuNanos();
        String[] nanosAndLatency = jvm.ask("jobs", perSecond, nanos).split(" ", 2);
        var phase = new Phase(
                Long.parseLong(nanosAndLatency[0]),
                Latency.parse(nanosAndLatency[1]),
                cpuNanos() - cpuBefore,
                allocatedBytes() - allocatedBefore);
        assertThat((disk.count(FaultyDisk.Count.SLOWED_FSYNCS) - fsyncsBefore) * JobLoad.SENDERS)
                .as("the jobs that the delayed fsyncs can have made durable in %s", disk)
                .isGreaterThanOrEqualTo(phase.jobs());
        return phase;
    }

    private long allocatedBytes() throws IOException {
        return Long.parseLong(jvm.ask("allocated"));
    }

    private long cpuNanos() {
        return pids.stream()
                .map(pid -> ProcessHandle.of(pid).orElseThrow())
                .flatMap(process -> Stream.concat(Stream.of(process), process.children()))
                .flatMap(process -> process.info().totalCpuDuration().stream())
                .mapToLong(Duration::toNanos)
                .sum();
    }
}
