package io.quorate.server.cluster.election;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.CommitPolicy;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Role;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the operator's shell commands {@code replication.on_promotion} and {@code
 * replication.on_demotion} when this node gains or loses leadership. The hooks run one at a time,
 * on their own thread, which the ticker wakes when the node's role changes. An instance outlives
 * any reopening of the Raft group, so a slow hook never delays a promotion. Thread-safe.
 */
public final class LeadershipHooks implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LeadershipHooks.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /**
   * A sample of whether this node is the leader. Changes between samples determine when the
   * operator's promotion and demotion commands run.
   */
  public sealed interface Observation {
    /**
     * Indicates that this node is certainly not the leader, because another node is or because this
     * node has halted.
     */
    Observation DEMOTED = new NotLeading(true);

    /** This node is not the leader and knows of no leader, for example during startup. */
    Observation UNDECIDED = new NotLeading(false);

    /**
     * Returns whether this node is currently the leader of the given Raft group, as an {@link
     * Observation}.
     */
    static Observation of(Consensus group) {
      CommitPolicy policy = group.commitPolicy();
      boolean hasPrimary = policy.hasPrimary();
      boolean hasWriteQuorum = policy.primaryBlockedReason().isEmpty();
      long epoch = group.epoch();
      Leadership now = group.leadership();
      // A primary remains the primary when Raft re-elects it in a new term, which happens after a
      // process pause.
      boolean leads =
          hasPrimary ? now.role() != Role.NONE && now.role() != Role.LEARNER : now.ready();
      if (leads && epoch == group.epoch()) {
        return new Leading(hasPrimary, epoch, now.term(), now.ready() && hasWriteQuorum);
      }
      return now.isFollowing() ? DEMOTED : UNDECIDED;
    }
  }

  /**
   * The node is the primary or the elected leader.
   *
   * @param canCommit whether a write could commit now
   */
  record Leading(boolean primary, long epoch, long term, boolean canCommit) implements Observation {
    /**
     * Returns whether this node has been the leader continuously since the earlier observation, so
     * that no other node can have been the leader in between.
     */
    boolean continues(Leading earlier) {
      return epoch == earlier.epoch && (primary || term == earlier.term);
    }
  }

  record NotLeading(boolean demoted) implements Observation {}

  private final String onPromotion;
  private final String onDemotion;
  private final NodeProfile profile;
  private final Path marker;
  private final Supplier<Observation> role;
  private final AtomicBoolean repeatRequested = new AtomicBoolean();
  private volatile @Nullable BackgroundTask task;

  /** The observation for which no hook is running or left to start, or null if there is none. */
  private volatile @Nullable Observation handled;

  /**
   * The leadership state for which the on_promotion hook was last started. Null if that hook has
   * never run, or if the on_demotion hook has been started since.
   */
  @GuardedBy("this")
  private @Nullable Leading promoted;

  @GuardedBy("this")
  private @Nullable HookProcess promotion;

  /**
   * Whether the on_demotion hook must still be run because this node crashed while it was the
   * leader.
   */
  @GuardedBy("this")
  private boolean demotionPending;

  /**
   * Creates the hook runner, which does nothing until {@link #start} is called.
   *
   * @param onPromotion the shell command to run when this node becomes the leader, or empty
   * @param onDemotion the shell command to run when it loses leadership, or empty
   * @param marker a file that exists until on_demotion has run, so that a crash does not skip that
   *     hook
   * @param role supplies this node's current role; must not block
   */
  public LeadershipHooks(
      String onPromotion,
      String onDemotion,
      NodeProfile profile,
      Path marker,
      Supplier<Observation> role) {
    this.onPromotion = onPromotion;
    this.onDemotion = onDemotion;
    this.profile = profile;
    this.marker = marker;
    this.role = role;
    this.demotionPending = Files.exists(marker);
  }

  /**
   * Starts watching for leadership changes, unless neither an on_promotion nor an on_demotion
   * command is configured.
   */
  public void start(Ticker ticker) {
    if (!onPromotion.isEmpty() || !onDemotion.isEmpty()) {
      task =
          ticker.wakeWhen(
              POLL_INTERVAL,
              this::isDue,
              new BackgroundTask("quorate-hooks", () -> update(role.get())));
    }
  }

  private boolean isDue() {
    Observation now = role.get();
    return !now.equals(handled) || (now instanceof Leading && repeatRequested.get());
  }

  /**
   * Requests another run of the on_promotion hook if this node is the leader. This is needed when a
   * former primary comes back, because that node may have undone the hook's effect.
   */
  public void repeatPromotion() {
    repeatRequested.set(true);
  }

  /**
   * Runs the on_promotion or on_demotion hook if this node has gained or lost leadership. Blocks
   * while on_demotion runs.
   */
  synchronized void update(Observation now) throws InterruptedException {
    handled = null;
    if (promotion != null && promotion.poll()) {
      promotion = null;
    }
    if (promoted != null) {
      if (!(now instanceof Leading leading && leading.continues(promoted))) {
        demote();
        // Wait for the next poll, because this node's role may have changed while the on_demotion
        // command ran.
        return;
      }
    } else if (demotionPending && now.equals(Observation.DEMOTED)) {
      demote();
    }
    if (now instanceof Leading leading
        && leading.canCommit()
        && promotion == null
        && (repeatRequested.getAndSet(false) || promoted == null)) {
      promote(leading);
    }
    handled = promotion == null ? now : null;
  }

  @GuardedBy("this")
  private void promote(Leading leading) {
    promoted = leading;
    demotionPending = false;
    if (!onDemotion.isEmpty()) {
      try {
        DurableFiles.replace(marker, new byte[0]);
      } catch (IOException e) {
        LOG.warn("cannot write {}; replication.on_demotion will not run after a crash", marker, e);
      }
    }
    promotion =
        HookProcess.start("replication.on_promotion", onPromotion, environment(leading))
            .orElse(null);
  }

  @GuardedBy("this")
  private void demote() throws InterruptedException {
    if (promotion != null) {
      promotion.kill("this node is no longer the leader");
      promotion = null;
    }
    var demotion = HookProcess.start("replication.on_demotion", onDemotion, environment(promoted));
    promoted = null;
    demotionPending = false;
    if (demotion.isPresent()) {
      demotion.get().await();
    }
    try {
      Files.deleteIfExists(marker);
    } catch (IOException e) {
      LOG.warn("cannot delete {}; replication.on_demotion may run again", marker, e);
    }
  }

  /**
   * Returns the environment variables for a hook command. The epoch and term variables are empty if
   * this node crashed while it was the leader, because their values are then unknown.
   */
  private Map<String, String> environment(@Nullable Leading tenure) {
    return Map.of(
        "QUORATE_NODE",
        profile.name(),
        "QUORATE_ADDRESS",
        profile.grpc(),
        "QUORATE_EPOCH",
        tenure == null ? "" : Long.toString(tenure.epoch()),
        "QUORATE_TERM",
        tenure == null ? "" : Long.toString(tenure.term()));
  }

  /**
   * Stops polling. If this node was the leader, runs the on_demotion hook and waits for the hook to
   * finish.
   */
  @Override
  public void close() {
    BackgroundTask polling = task;
    if (polling != null) {
      polling.close();
    }
    try {
      update(Observation.UNDECIDED);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
