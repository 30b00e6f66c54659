package io.raftqueue.benchmark.server;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.serializer.Serializer;
import com.github.kagkarlsson.scheduler.task.TaskInstance;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import com.zaxxer.hikari.HikariDataSource;
import io.raftqueue.system.harness.DrivenJvm;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Consumer;

/** db-scheduler on PostgreSQL. A job's key is the id of its task instance, so it is remembered only until the job is done. */
final class EmbeddedDbScheduler implements JobQueue {
    /** Every job leaves two dead rows, which polls have to skip. By default, autovacuum looks for them only once a minute. */
    static final String POSTGRES_OPTIONS = "-c autovacuum_naptime=5";

    private static final String TASK = "job";

    /** The columns and indexes that the manual lists, without the index for priorities, which would only cost time here. */
    private static final String SCHEMA = """
            create table scheduled_tasks (
                task_name text, task_instance text, task_data bytea, priority int2, version int8,
                picked bool, picked_by text, consecutive_failures int4, execution_time timestamptz,
                last_heartbeat timestamptz, last_success timestamptz, last_failure timestamptz,
                primary key (task_name, task_instance));
            create index on scheduled_tasks (execution_time);
            create index on scheduled_tasks (last_heartbeat)
            """;

    /** Stores the JSON as it is, like the other systems. The default would wrap it in Java serialization. */
    private static final class RawSerializer implements Serializer {
        @Override
        public byte[] serialize(Object data) {
            return (byte[]) data;
        }

        @Override
        public <T> T deserialize(Class<T> type, byte[] data) {
            return type.cast(data);
        }
    }

    private final HikariDataSource pool = new HikariDataSource();
    private Scheduler scheduler;

    private EmbeddedDbScheduler(String url) throws SQLException {
        pool.setJdbcUrl(url);
        // No thread waits for a connection, including those that poll and send heartbeats.
        pool.setMaximumPoolSize(JobLoad.SENDERS + JobLoad.HANDLERS + 2);
        try (var connection = pool.getConnection();
                var statement = connection.createStatement()) {
            statement.execute(SCHEMA);
        }
    }

    /** The argument is the JDBC URL of an empty database. */
    public static void main(String[] arguments) throws Exception {
        DrivenJvm.serve(() -> new JobLoad(new EmbeddedDbScheduler(arguments[0])));
    }

    @Override
    public void startHandlers(int count, Consumer<byte[]> handler) {
        var task = Tasks.oneTime(TASK, byte[].class).execute((job, context) -> handler.accept(job.getData()));
        scheduler = Scheduler.create(pool, task)
                .threads(count)
                .serializer(new RawSerializer())
                // The manual advises this strategy above 1,000 jobs a second, and its own benchmark
                // has these limits for 20 threads.
                .pollUsingLockAndFetch(4, 20)
                // A send wakes the poller. If it misses that, the job waits 100 ms instead of the default 10 s.
                .enableImmediateExecution()
                .pollingInterval(Duration.ofMillis(100))
                .build();
        scheduler.start();
    }

    /** Sends through the running scheduler, because a separate client would not wake it. */
    @Override
    public KeyedSender keyedSender() {
        return (key, body) -> scheduler.scheduleIfNotExists(new TaskInstance<>(TASK, key, body), Instant.now());
    }

    @Override
    public boolean isEmpty() throws SQLException {
        try (var connection = pool.getConnection();
                var statement = connection.createStatement();
                var rows = statement.executeQuery("select 1 from scheduled_tasks limit 1")) {
            return !rows.next();
        }
    }
}
