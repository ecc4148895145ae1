package io.quorate.server.node;

import com.google.common.base.Throwables;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.etcd.EtcdServer;
import io.quorate.server.grpc.GrpcServer;
import io.quorate.server.http.GatewayServer;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the port of etcd's API open only while this member can serve it. etcd's clients send calls
 * to every member that accepts a connection, and do not retry writes elsewhere.
 *
 * <p>The thread {@code quorate-etcd} opens and closes the port. Any thread may ask for its state.
 */
final class EtcdPort implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdPort.class);

  /** How long the port may stay closed before the reason is logged. */
  private static final Duration WARN_DELAY = Duration.ofSeconds(10);

  final EtcdServer server;
  private final String address;
  private final GatewayServer gateway;
  private final GrpcServer.SharedPort port;
  private final BackgroundTask task = new BackgroundTask("quorate-etcd", this::update);

  /** Why the port is closed, or null while it is open. */
  private volatile @Nullable String closedReason = "starting";

  private @Nullable Deadline warning = Deadline.after(WARN_DELAY);

  /** Starts to poll the server's state. */
  EtcdPort(NodeConfig config, EtcdServer server, NodeServers servers) {
    this.server = server;
    this.address = config.etcdAddress();
    this.gateway = servers.http.startGateway(server.service());
    this.port =
        servers.grpc.share(
            "etcd", config.get(NetworkSettings.ETCD_PORT), server.service(), gateway::accept);
    task.every(EtcdServer.CHECK_INTERVAL);
  }

  /** Returns why the port is closed, unless it has to wait for a change of the configuration. */
  Optional<String> notReadyReason() {
    return Optional.ofNullable(closedReason)
        .filter(_ -> server.isEnabled())
        .map(reason -> "the etcd port is not open yet: " + reason);
  }

  private void update() throws InterruptedException {
    server.check();
    String reason = server.notServingReason().or(this::open).orElse(null);
    boolean wasOpen = closedReason == null;
    closedReason = reason;
    if (reason == null) {
      warning = null;
    } else if (wasOpen) {
      LOG.warn("closing the etcd port {}: {}", address, reason);
      leave();
    } else if (warning != null && warning.isPast()) {
      warning = null;
      LOG.warn("the etcd port {} is still closed: {}", address, reason);
    }
  }

  /** Opens the port unless it is open, and returns why that has failed. */
  private Optional<String> open() {
    server.resume();
    if (closedReason != null) {
      try {
        port.open();
      } catch (IOException e) {
        server.pause();
        return Optional.of(
            "cannot listen on listen.etcd_port: " + Throwables.getRootCause(e).getMessage());
      }
      LOG.info("serving etcd's API on {}", address);
    }
    return Optional.empty();
  }

  /** Sends the clients to other members, and blocks until their calls have completed. */
  private void leave() throws InterruptedException {
    port.stopAccepting();
    server.drain();
    port.close();
  }

  @Override
  public void close() {
    task.close();
    try {
      if (closedReason == null) {
        closedReason = "shutting down";
        leave();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    server.suspend();
    gateway.close();
  }
}
