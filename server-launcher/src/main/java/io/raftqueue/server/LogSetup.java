package io.raftqueue.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.filter.ThresholdFilter;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.joran.spi.ConsoleTarget;
import ch.qos.logback.core.spi.ContextAwareBase;
import ch.qos.logback.core.spi.FilterReply;
import io.raftqueue.internal.engine.replica.status.ClockSkewMonitor;
import io.raftqueue.internal.engine.replica.status.ClusterEventLog;
import io.raftqueue.internal.engine.replica.status.FullQueueMonitor;
import java.io.File;
import java.util.List;

/**
 * The jar's logging configuration. INFO lines of this package go to stdout without a prefix. Warnings, their ends, errors and the
 * audit log go to stderr with a timestamp. {@code -Dlogback.configurationFile=...} overrides it. Written in Java
 * because parsing XML adds 100 ms to every start.
 */
@ConfiguratorRank(ConfiguratorRank.CUSTOM_HIGH_PRIORITY)
public final class LogSetup extends ContextAwareBase implements Configurator {
    static final String TIMESTAMP = "yyyy-MM-dd'T'HH:mm:ss.SSSXXX";

    @Override
    public ExecutionStatus configure(LoggerContext context) {
        String configurationFile = System.getProperty("logback.configurationFile");
        if (configurationFile != null && exists(configurationFile)) {
            return ExecutionStatus.INVOKE_NEXT_IF_ANY;
        }
        var root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.WARN);
        context.getLogger(LogSetup.class.getPackageName()).setLevel(Level.INFO);
        // Logs certificate reloads.
        context.getLogger("io.raftqueue.internal.base.tls").setLevel(Level.INFO);

        // These warn whenever a member stops or pauses, which the node reports itself.
        for (String protocol : List.of("pbcast", "UNICAST3", "MERGE3", "FD_ALL3")) {
            context.getLogger("org.jgroups.protocols." + protocol).setLevel(Level.ERROR);
        }
        root.addAppender(console(context, ConsoleTarget.SystemOut, "%msg%n", new BelowWarning()));
        var warnings = new ThresholdFilter();
        warnings.setLevel(Level.WARN.toString());
        root.addAppender(console(context, ConsoleTarget.SystemErr, "%d{" + TIMESTAMP + "} %level %msg%n", warnings));
        toStderr(context, "io.raftqueue.audit", "AUDIT %msg%n");
        toStderr(context, ClusterEventLog.NOTICES, "%level %msg%n");
        toStderr(context, FullQueueMonitor.class.getName(), "%level %msg%n");
        toStderr(context, ClockSkewMonitor.class.getName(), "%level %msg%n");

        if (configurationFile != null) {
            context.getLogger(LogSetup.class)
                    .warn("-Dlogback.configurationFile={} does not exist and is ignored", configurationFile);
        }
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    /** Writes all lines of a logger from INFO up to stderr, with a timestamp. */
    private static void toStderr(LoggerContext context, String name, String pattern) {
        var filter = new ThresholdFilter();
        filter.setLevel(Level.INFO.toString());
        var logger = context.getLogger(name);
        logger.setLevel(Level.INFO);
        logger.setAdditive(false);
        logger.addAppender(console(context, ConsoleTarget.SystemErr, "%d{" + TIMESTAMP + "} " + pattern, filter));
    }

    /** Logback accepts a URL, a file or a resource, and logs everything if it finds none of them. */
    private static boolean exists(String configuration) {
        return configuration.contains(":/")
                || new File(configuration).exists()
                || LogSetup.class.getClassLoader().getResource(configuration) != null;
    }

    private static ConsoleAppender<ILoggingEvent> console(
            LoggerContext context, ConsoleTarget target, String pattern, Filter<ILoggingEvent> filter) {
        var encoder = new PatternLayoutEncoder();
        encoder.setContext(context);
        encoder.setPattern(pattern);
        encoder.start();
        var appender = new ConsoleAppender<ILoggingEvent>();
        appender.setContext(context);
        appender.setName(target.getName());
        appender.setTarget(target.getName());
        appender.setEncoder(encoder);
        filter.setContext(context);
        filter.start();
        appender.addFilter(filter);
        appender.start();
        return appender;
    }

    private static final class BelowWarning extends Filter<ILoggingEvent> {
        @Override
        public FilterReply decide(ILoggingEvent event) {
            return event.getLevel().isGreaterOrEqual(Level.WARN) ? FilterReply.DENY : FilterReply.NEUTRAL;
        }
    }
}
