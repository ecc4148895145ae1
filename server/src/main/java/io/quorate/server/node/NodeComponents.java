package io.quorate.server.node;

import io.quorate.proto.v1.RollbackReply;
import io.quorate.proto.v1.RollbackRequest;
import io.quorate.server.api.AuthPolicySource;
import io.quorate.server.api.Caller;
import io.quorate.server.api.StartupException;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.grpc.GrpcServer;
import io.quorate.server.http.NodeHealth;
import io.quorate.server.metrics.NodeMetrics;
import io.quorate.server.metrics.TlsMetrics;
import io.quorate.server.replication.rollback.RollbackStore;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.AuditFile;
import io.quorate.server.security.AuditLog;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.CommandText;
import io.quorate.server.security.EnforcementLog;
import io.quorate.server.security.PolicyConfirmation;
import io.quorate.server.security.TransportSecurity;
import io.quorate.server.storage.disk.DiskSpaceConfig;
import io.quorate.server.storage.disk.DiskSpaceMonitor;
import io.quorate.tls.TlsConfigException;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the components that members and mirrors configure in the same way. */
public final class NodeComponents {
  private static final Logger LOG = LoggerFactory.getLogger(Node.class);

  private NodeComponents() {}

  /** Loads the TLS files, and throws {@link StartupException} if they are unusable. */
  public static TransportSecurity loadCertificates(NodeConfig config) {
    try {
      return TransportSecurity.load(config);
    } catch (TlsConfigException e) {
      throw StartupException.misconfigured(String.valueOf(e.getMessage()));
    }
  }

  /** Opens the audit log, and starts to enforce the given access control policy. */
  public static Authorizer authorizer(
      NodeConfig config,
      AuthPolicySource policies,
      PolicyConfirmation confirmation,
      CloseableStack resources)
      throws IOException {
    AuditLog audit = resources.add(new AuditFile(config.audit(), config.node().name())).log();
    var authorizer =
        new Authorizer(
            policies::current, config.auth(), audit, InstantSource.system(), confirmation);
    EnforcementLog.start(policies, config.auth().required());
    resources.add(authorizer.startRevocationChecks(policies));
    return authorizer;
  }

  /** Returns the handler of rollback requests. Only the list of rollbacks reveals no data. */
  public static BiFunction<RollbackRequest, Caller, RollbackReply> rollbackHandler(
      RollbackStore rollbacks, Authorizer authorizer) {
    return (request, caller) -> {
      if (!request.equals(RollbackRequest.getDefaultInstance())) {
        authorizer.confirm(caller, CommandText.of("rollback", "show", request.getName()));
      }
      return rollbacks.handle(request);
    };
  }

  /** Starts to monitor the free space of the data directory. The caller must close the monitor. */
  public static DiskSpaceMonitor diskMonitor(NodeConfig config) throws IOException {
    long free = config.disk().minFreeBytes();
    return new DiskSpaceMonitor(
        config.node().dataDir(),
        new DiskSpaceConfig(
            config.disk().ballastBytes(),
            Math.max(4 * free, free + 1),
            free,
            Math.max(free / 2, 1 << 20),
            Duration.ofMillis(200)),
        (space, usable) -> LOG.warn("disk space is {}: {} bytes usable", space, usable));
  }

  public static GrpcServer grpcServer(
      NodeConfig config,
      GrpcErrorMapper errors,
      Supplier<String> unavailableReason,
      TransportSecurity security,
      Authorizer authorizer) {
    return new GrpcServer(
        config.listen().host(),
        config.listen().grpcPort(),
        config.limits().messageBytes(),
        config.limits().connections(),
        errors,
        unavailableReason,
        security,
        authorizer);
  }

  /** Opens the gRPC port, and starts to reload the TLS files when they change. */
  public static void listen(
      GrpcServer grpc, NodeConfig config, TransportSecurity security, CloseableStack resources) {
    grpc.start();
    if (security.mode().acceptsTls()) {
      resources.add(
          new PeriodicTask("quorate-tls-reload", config.tls().reloadInterval(), security::poll));
    }
    // Client requests have completed by the time this runs. Peer connections never close on their
    // own, so a longer grace period would not help.
    resources.add(() -> grpc.stop(Duration.ofMillis(100)));
  }

  /**
   * Returns the metrics that do not depend on the node's data, in the Prometheus text format. The
   * certificate metrics are omitted without TLS.
   */
  public static String nodeMetrics(
      NodeConfig config, NodeHealth health, DiskSpaceMonitor disk, TransportSecurity security) {
    String cluster = config.cluster();
    String node = config.node().name();
    boolean ready = health.notReadyReason().isEmpty();
    return NodeMetrics.scrape(cluster, node, Version.TEXT, ready, disk.usage())
        + (security.mode().acceptsTls()
            ? TlsMetrics.scrape(cluster, node, security.expiries(), security)
            : "");
  }
}
