package io.quorate.server.cluster.settings;

import io.quorate.command.Command;
import io.quorate.engine.StateView;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.config.EtcdSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.RequestSettings;
import io.quorate.server.config.Setting;
import io.quorate.server.config.WatchSettings;
import io.quorate.server.raft.Consensus;
import io.quorate.server.request.write.Proposer;
import io.quorate.server.storage.state.StateAccess;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Updates the replicated settings (such as the change log limits and the session TTL) to match the
 * leader's configuration. Runs on its own thread.
 *
 * <p>These settings go through the log because applying an entry depends on them. Every node must
 * compute the same result, regardless of its own configuration file.
 */
public final class SettingsPublisher implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SettingsPublisher.class);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(5);

  /**
   * The maximum number of write results that are stored per client session to deduplicate retries.
   * The Java client can have 4,096 unacknowledged results and 10,000 requests in flight; the rest
   * is headroom.
   */
  private static final int MAX_SESSION_RESULTS = 16_384;

  private static final long MAX_SESSION_BYTES = 64L << 20;

  private final Consensus replicator;
  private final StateAccess state;
  private final Proposer proposer;
  private final Supplier<Command.Configure> source;
  private final BackgroundTask task;
  private volatile long publishedTerm = -1;
  private volatile Command.@Nullable Configure published;

  /**
   * Starts a task that, while this node is the leader, keeps the cluster-wide settings equal to its
   * configured values.
   *
   * @param desired supplies the desired settings; polled every second, and must not block
   */
  public SettingsPublisher(
      Consensus replicator,
      StateAccess state,
      Proposer proposer,
      Supplier<Command.Configure> desired,
      Ticker ticker) {
    this.replicator = replicator;
    this.state = state;
    this.proposer = proposer;
    this.source = desired;
    this.task =
        ticker.wakeWhen(
            POLL_INTERVAL, this::isDue, new BackgroundTask("quorate-settings", this::publish));
    replicator.onLeadershipChange(this::wakeIfDue);
    // The only voter of a cluster may have become its leader already.
    wakeIfDue();
  }

  private void wakeIfDue() {
    if (isDue()) {
      task.wake();
    }
  }

  public static Command.Configure of(NodeConfig config) {
    return new Command.Configure(
        config.get(WatchSettings.CHANGE_LOG_OPERATIONS),
        config.get(WatchSettings.CHANGE_LOG_BYTES),
        config.get(WatchSettings.CHANGE_LOG_AGE).toMillis(),
        config.get(RequestSettings.SESSION_TTL).toMillis(),
        MAX_SESSION_RESULTS,
        MAX_SESSION_BYTES);
  }

  private boolean isDue() {
    var leadership = replicator.leadership();
    Command.Configure desired = source.get();
    return leadership.ready()
        && (leadership.term() != publishedTerm
            || !desired.equals(published)
            || desired.disksFull());
  }

  private void publish() throws Exception {
    long term = replicator.leadership().term();
    Command.Configure desired = source.get();
    if (!isDue()) {
      return;
    }
    Command command = null;
    try (StateView view = state.view()) {
      if (!view.settings().asCommand().equals(desired)) {
        LOG.info(
            "updating the replicated settings to match this leader's configuration: {}", desired);
        command = desired;
        warnIfTurnedOff(EtcdSettings.ENABLED, view.settings().etcdApi(), desired.etcdApi());
        warnIfTurnedOff(
            WatchSettings.PREVIOUS_VALUES,
            view.settings().previousValues(),
            desired.previousValues());
      } else if (desired.disksFull() && view.firstChange() <= view.operations()) {
        // Only an entry trims the change log, and the cluster may be rejecting all other writes.
        command = new Command.Noop();
      }
    }
    if (command != null) {
      proposer
          .propose(command, Deadline.after(PROPOSAL_TIMEOUT))
          .get(PROPOSAL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }
    publishedTerm = term;
    published = desired;
  }

  private static void warnIfTurnedOff(Setting<Boolean> setting, boolean before, boolean after) {
    if (before && !after) {
      LOG.warn(
          "turning off {} for the whole cluster, because it is off on this leader", setting.name());
    }
  }

  @Override
  public void close() {
    task.close();
  }
}
