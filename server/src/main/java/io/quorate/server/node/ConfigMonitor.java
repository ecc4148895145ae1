package io.quorate.server.node;

import io.quorate.proto.v1.SettingsStatus;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.config.ConfigException;
import io.quorate.server.config.LogLevel;
import io.quorate.server.config.MonitoringSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.logging.ProcessLogLevel;
import io.quorate.server.security.TransportSecurity;
import io.quorate.server.storage.datadir.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the configuration files of a running node. It applies a changed {@code log.level}, and
 * reports the other changes as a pending restart. It also reports one if the node gets a vector
 * index after the launcher has started it without the Vector API. Thread-safe.
 */
final class ConfigMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConfigMonitor.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final String VECTOR_API = "the Vector API (which speeds up vector indexes)";

  private final NodeConfig running;
  private final TransportSecurity security;
  private final DataDirectory directory;
  private final boolean rereadable;
  private final BackgroundTask task = new BackgroundTask("quorate-config", this::poll);
  private final AtomicBoolean reloadRequested = new AtomicBoolean();
  private volatile SettingsStatus status = SettingsStatus.getDefaultInstance();

  // Accessed only by the task.
  private List<String> contents = List.of();
  private List<String> problems = List.of();
  private List<String> pending = List.of();
  private LogLevel configuredLevel;

  ConfigMonitor(NodeConfig running, TransportSecurity security, DataDirectory directory) {
    this.running = running;
    this.security = security;
    this.directory = directory;
    this.configuredLevel = running.get(MonitoringSettings.LOG_LEVEL);
    // A pipe, such as /dev/stdin, can be read only once.
    this.rereadable = running.files().stream().filter(Files::exists).allMatch(Files::isRegularFile);
    task.every(INTERVAL);
  }

  SettingsStatus status() {
    return status;
  }

  /** Implements {@link ServerNode#reload}. */
  void reload() {
    reloadRequested.set(true);
    task.wake();
  }

  private void poll() {
    long nowMs = System.currentTimeMillis();
    boolean requested = reloadRequested.getAndSet(false);
    List<String> current = running.files().stream().map(ConfigMonitor::read).toList();
    boolean changed = requested || !current.equals(contents);
    contents = current;
    // A problem may be temporary, such as a lack of file descriptors.
    if (rereadable && (changed || !problems.isEmpty())) {
      load(changed);
    }
    var next = SettingsStatus.newBuilder().addAllPendingRestart(pending);
    if (Boolean.getBoolean("quorate.vectorApiOmitted") && directory.hasVectorIndex()) {
      next.addPendingRestart(VECTOR_API);
      if (!status.getPendingRestartList().contains(VECTOR_API)) {
        LOG.info("a restart is pending to apply {}", VECTOR_API);
      }
    }
    status = next.setInvalid(!problems.isEmpty()).setCheckedMs(nowMs).build();
    if (requested) {
      security.poll();
      ProcessLogLevel.set(configuredLevel);
      if (problems.isEmpty()) {
        LOG.info("reloaded the configuration");
      }
    }
  }

  private void load(boolean changed) {
    LOG.debug("reading {}", running.files());
    try {
      NodeConfig next = running.reload();
      problems = List.of();
      pending = running.pendingRestart(next);
      if (!pending.isEmpty()) {
        LOG.info("a restart is pending to apply {}", String.join(", ", pending));
      }
      if (next.get(MonitoringSettings.LOG_LEVEL) != configuredLevel) {
        configuredLevel = next.get(MonitoringSettings.LOG_LEVEL);
        ProcessLogLevel.set(configuredLevel);
      }
    } catch (ConfigException e) {
      if (changed || !e.problems().equals(problems)) {
        LOG.warn(
            "the configuration has become invalid, so a restart would fail: {}", e.getMessage());
      }
      problems = e.problems();
      pending = List.of();
    }
  }

  /** Returns a text that changes with the file. Modification times would miss quick rewrites. */
  private static String read(Path file) {
    try {
      return Files.isRegularFile(file) ? Files.readString(file) : "(missing)";
    } catch (IOException e) {
      return e.toString();
    }
  }

  @Override
  public void close() {
    task.close();
  }
}
