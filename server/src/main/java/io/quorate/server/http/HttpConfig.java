package io.quorate.server.http;

import io.quorate.server.admission.Admission;
import io.quorate.server.config.ClientLimits;
import io.quorate.server.config.EffectiveSetting;
import io.quorate.server.config.MonitoringSettings;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.ReplicationSettings;
import io.quorate.server.config.RequestSettings;
import io.quorate.server.security.TransportSecurity;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The settings of the HTTP server, and the replication settings that its endpoints report.
 *
 * @param port the port to listen on; 0 picks a free port, for tests
 * @param clientTimeout how long a client may stay idle, or take to send a request or read a
 *     response
 * @param maxBodyBytes the maximum size of a request body, in bytes
 * @param replicationAddress the address (host:port) on which this node listens for other nodes
 * @param replicationLogSize the number of operations retained for disconnected or lagging members
 * @param console whether to serve the web console
 * @param settings all settings of the node, for debug bundles
 */
public record HttpConfig(
    String host,
    int port,
    TransportSecurity security,
    Admission admission,
    HttpGuard guard,
    Duration clientTimeout,
    int maxBodyBytes,
    ClientLimits connections,
    String replicationAddress,
    long replicationLogSize,
    boolean console,
    List<EffectiveSetting> settings) {
  public static final Duration DEFAULT_CLIENT_TIMEOUT = Duration.ofSeconds(30);

  public static HttpConfig of(NodeConfig config, TransportSecurity security, Admission admission) {
    List<String> hosts =
        Stream.concat(
                Stream.of(config.advertiseHost()),
                config.get(NetworkSettings.HTTP_ALLOWED_HOSTS).stream())
            .toList();
    return new HttpConfig(
        config.get(NetworkSettings.LISTEN_HOST),
        config.get(NetworkSettings.HTTP_PORT),
        security,
        admission,
        new HttpGuard(config.isLocal(), config.get(NetworkSettings.INSECURE), hosts),
        DEFAULT_CLIENT_TIMEOUT,
        config.get(RequestSettings.MESSAGE_BYTES),
        config.connectionLimits(),
        config.bindAddress(),
        config.get(ReplicationSettings.LOG_SIZE),
        config.get(MonitoringSettings.CONSOLE_ENABLED),
        config.effectiveSettings());
  }
}
