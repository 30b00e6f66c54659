package io.raftqueue.examples.shop;

import java.nio.file.Path;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * The queue settings from {@code application.yml}.
 *
 * @param id the name of this instance
 * @param members {@code id=host:port} of all instances
 * @param sslBundle the SSL bundle for connections between instances, or null for no TLS
 */
@ConfigurationProperties("queue")
record QueueProperties(String id, String[] members, Path directory, String sslBundle) {}
