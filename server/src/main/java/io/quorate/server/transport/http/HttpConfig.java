package io.quorate.server.transport.http;

import java.time.Duration;

/**
 * What is configured of the HTTP port, and what it tells of the configuration.
 *
 * @param port 0 = any free one, for tests
 * @param patience for a client that sends or takes nothing, or too slowly
 * @param bodyBytes largest body that is taken
 * @param replicationAddress host:port where this node listens for others
 * @param replicationLogSize operations that are kept for members that are away or behind
 */
public record HttpConfig(
    String host,
    int port,
    AccessControl access,
    Duration patience,
    int bodyBytes,
    String replicationAddress,
    long replicationLogSize) {
  public static final Duration PATIENCE = Duration.ofSeconds(30);
}
