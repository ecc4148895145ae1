package io.quorate.server.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.SettingsStatus;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.AuthPolicySource;
import io.quorate.server.api.StartupException;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.concurrent.FatalErrorHandler;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.config.MonitoringSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.SecuritySettings;
import io.quorate.server.metrics.NodeMetrics;
import io.quorate.server.metrics.TlsMetrics;
import io.quorate.server.request.load.LoadTracker;
import io.quorate.server.security.AuditFile;
import io.quorate.server.security.AuditLog;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.EnforcementLog;
import io.quorate.server.security.PolicyConfirmation;
import io.quorate.server.security.TransportSecurity;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.disk.DiskSpaceMonitor;
import io.quorate.server.tracing.Tracing;
import io.quorate.tls.TlsConfigException;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lifecycle that members and mirrors share: the certificates, the data directory, the handling
 * of fatal errors, and the shutdown. A subclass adds its components to {@link #resources}, which
 * closes them in reverse order.
 */
public abstract class AbstractNode implements ServerNode {
  private static final Logger LOG = LoggerFactory.getLogger(AbstractNode.class);

  protected final NodeConfig config;
  protected final ProcessResources process = ProcessResources.ofThisProcess();
  protected final CloseableStack resources = new CloseableStack();
  protected final FatalErrorHandler fatalErrors;
  protected final TransportSecurity security;
  protected final Tracing tracing;
  protected final LoadTracker load;
  protected final DataDirectory directory;
  protected final Ticker ticker;

  private final ConfigMonitor configMonitor;
  private final CompletableFuture<String> fatalError = new CompletableFuture<>();
  private volatile boolean stopping;
  private volatile Runnable exit = () -> {};

  @GuardedBy("this")
  private boolean stopped;

  /**
   * Loads the certificates and locks the data directory. If the subclass's constructor fails, it
   * must close {@link #resources}, so that an embedding application can try again.
   */
  @SuppressWarnings("this-escape")
  protected AbstractNode(NodeConfig config) {
    config.warnings().forEach(LOG::warn);
    this.config = config;
    this.load =
        new LoadTracker(
            config.nodeName(),
            config.get(MonitoringSettings.SLOW_REQUEST_THRESHOLD),
            System::nanoTime);
    this.fatalErrors = new FatalErrorHandler(this::halt);
    try (var _ = fatalErrors.enter()) {
      this.security = loadCertificates(config);
      this.ticker = resources.add(new Ticker());
      this.tracing = resources.add(Tracing.start(config, Version.TEXT));
      this.directory =
          resources.add(DataDirectory.open(config.dataDir(), config.cluster(), config.nodeName()));
      this.configMonitor = resources.add(new ConfigMonitor(config, security, directory));
    } catch (RuntimeException e) {
      resources.close();
      throw e;
    }
  }

  private static TransportSecurity loadCertificates(NodeConfig config) {
    try {
      return TransportSecurity.load(config);
    } catch (TlsConfigException e) {
      throw StartupException.misconfigured(String.valueOf(e.getMessage()));
    }
  }

  protected abstract NodeServers servers();

  /** Opens the audit log, and starts to enforce the given access control policy. */
  protected final Authorizer startAuthorizer(AuthPolicySource policies) throws IOException {
    var auditFile =
        new AuditFile(
            config.get(SecuritySettings.AUDIT_PATH),
            config.get(SecuritySettings.AUDIT_MAX_BYTES),
            config.nodeName());
    AuditLog audit = resources.add(auditFile).log();
    var confirmation = new PolicyConfirmation(config, security, () -> servers().admin);
    var authorizer =
        new Authorizer(
            policies::current,
            config,
            audit,
            InstantSource.system(),
            confirmation,
            load::addRefused);
    EnforcementLog.start(policies, config.get(SecuritySettings.AUTH_REQUIRED));
    resources.add(authorizer.startRevocationChecks(policies, ticker));
    return authorizer;
  }

  /**
   * Returns the metrics that do not depend on the node's data, in the Prometheus text format. The
   * certificate metrics are omitted without TLS.
   */
  public final String nodeMetrics(DiskSpaceMonitor disk) {
    String cluster = config.cluster();
    String name = config.nodeName();
    return NodeMetrics.scrape(cluster, name, Version.TEXT, notReadyReason().isEmpty(), disk.usage())
        + (security.mode().acceptsTls()
            ? TlsMetrics.scrape(cluster, name, security.expiries(), security)
            : "");
  }

  @Override
  public final TransportSecurity security() {
    return security;
  }

  @Override
  public final void reload() {
    configMonitor.reload();
  }

  public final SettingsStatus settingsStatus() {
    return configMonitor.status();
  }

  @Override
  public final NodeStatus status() {
    return servers().health.status();
  }

  @Override
  public final Optional<String> notReadyReason() {
    return servers().health.notReadyReason();
  }

  /** Returns a description of the fatal error that has halted this node, if there was one. */
  public final Optional<String> fatalError() {
    return fatalError.isDone() ? Optional.of(fatalError.join()) : Optional.empty();
  }

  @Override
  public final boolean isStopping() {
    return stopping;
  }

  protected final synchronized boolean isStopped() {
    return stopped;
  }

  @Override
  public final void ownProcess(Runnable onFatalError) {
    Thread.setDefaultUncaughtExceptionHandler(fatalErrors);
    exit = onFatalError;
    var _ = fatalError.thenRun(onFatalError);
  }

  /** Ends the process if this node {@linkplain #ownProcess owns} it. Takes no lock. */
  protected final void exitProcess() {
    exit.run();
  }

  /**
   * Halts the node after a fatal error. Everything is stopped except the HTTP port, which reports
   * the reason until the node is closed.
   */
  private void halt(String reason) {
    if (fatalError.complete(reason)) {
      retire(reason);
      // Stop on a new thread, because the failing thread may hold locks, or shutdown may have to
      // wait for that thread to exit.
      NodeThreads.platform().name("quorate-halt").start(this::stop);
    }
  }

  /** Stops serving permanently, but still reports the node's identity and the reason. */
  protected void retire(String reason) {
    servers().suspend();
  }

  /** Runs at the start of the shutdown, while all components are still open. */
  protected void beforeStop() {}

  @Override
  public final void close() {
    stopping = true;
    stop();
    if (fatalError.isDone()) {
      servers().http.close();
    }
  }

  /** Stops the node exactly once. A concurrent caller blocks until the node has stopped. */
  private synchronized void stop() {
    if (stopped) {
      return;
    }
    stopped = true;
    fatalErrors.close();
    try {
      beforeStop();
    } finally {
      resources.close();
    }
    LOG.info("{} has stopped", config.nodeName());
  }
}
