package io.quorate.server.storage.state;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.auth.AuthTable;
import io.quorate.command.TermIndex;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.server.api.AuthPolicySource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the access control policy that this node enforces, and a durable copy of it. The state
 * machine alone is not enough: it is unavailable while the group is closed, and after a crash it
 * resumes from an earlier position, at which a revoked token may still be valid.
 *
 * <p>The copy is replaced only by the policy at the same or a later log position. Positions are
 * compared by term first, and every epoch has higher terms than the previous one, so the store
 * follows a rollback or restore as soon as the node applies an entry of the new epoch.
 *
 * <p>A node that starts without data does not know the policy until it has caught up with the
 * leader. An empty file records that condition across restarts. Thread-safe.
 */
public final class AuthPolicyStore implements AuthPolicySource {
  private static final Logger LOG = LoggerFactory.getLogger(AuthPolicyStore.class);

  private final Supplier<Optional<Path>> file;
  private final boolean failClosed;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  private volatile Optional<AuthPolicy> current;

  /** The state machine's policy, if the store has already acted on that instance. */
  private volatile @Nullable AuthPolicy handled;

  /** The latest policy and its position, or null if the node has none yet. */
  @GuardedBy("this")
  private @Nullable AuthPolicyRecord latest;

  /** Whether {@link #latest} may be arbitrarily old, because the node has not caught up yet. */
  private volatile boolean catchingUp;

  /**
   * Loads the durable copy, if there is one.
   *
   * @param file supplies the location of the copy, or empty until the node has joined a cluster
   * @param failClosed whether to report no policy while it is unknown. A node without TLS passes
   *     false and assumes the initial policy, because any caller can act as its peer anyway
   */
  public AuthPolicyStore(Supplier<Optional<Path>> file, boolean failClosed) throws IOException {
    this.file = file;
    this.failClosed = failClosed;
    Path existing = file.get().filter(Files::exists).orElse(null);
    AuthPolicyRecord stored =
        existing == null ? null : AuthPolicyRecord.read(existing).orElse(null);
    this.latest = stored;
    this.catchingUp = failClosed && existing != null && stored == null;
    this.current =
        stored != null
            ? Optional.of(stored.policy())
            : failClosed ? Optional.empty() : Optional.of(AuthTable.INITIAL_POLICY);
  }

  @Override
  public Optional<AuthPolicy> current() {
    return current;
  }

  @Override
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }

  /**
   * Reports the state machine's policy after it was opened or has applied an entry. Blocks to write
   * the durable copy if the policy has changed. Must be called by one thread at a time.
   */
  public void onApplied(TermIndex position, AuthPolicy policy) {
    if (!isHandled(policy)) {
      update(position, policy);
    }
  }

  // The instances are compared, because this check runs for every log entry.
  @SuppressWarnings("ReferenceEquality")
  private boolean isHandled(AuthPolicy policy) {
    return policy == handled;
  }

  private synchronized void update(TermIndex position, AuthPolicy policy) {
    AuthPolicyRecord previous = latest;
    if (previous != null && position.compareTo(previous.position()) < 0) {
      handled = null;
      return;
    }
    if (failClosed && previous == null && position.equals(TermIndex.NONE)) {
      catchingUp = true;
      markUnknown();
    }
    var next = new AuthPolicyRecord(position, policy);
    latest = next;
    handled = policy;
    // A node without TLS needs no file as long as its cluster has the initial policy.
    boolean unchanged =
        previous != null
            ? previous.policy().equals(policy)
            : !failClosed && policy.equals(AuthTable.INITIAL_POLICY);
    if (!catchingUp && !unchanged) {
      save(next);
    }
  }

  /** Returns whether the node must catch up with the leader before it knows the policy. */
  public boolean isCatchingUp() {
    return catchingUp;
  }

  /** Reports that this node has applied everything that the leader had committed. May block. */
  public synchronized void onCaughtUp() {
    if (catchingUp && latest != null) {
      // Publish the policy first, because a mirror serves reads as soon as the flag is cleared.
      save(latest);
      catchingUp = false;
    }
  }

  /**
   * Reports whether the leader enforces access control. While it does not, a node that is catching
   * up assumes the initial policy, so that it can serve status requests during a long full sync.
   */
  public synchronized void onLeaderStatus(boolean enforced) {
    if (catchingUp) {
      publish(enforced ? Optional.empty() : Optional.of(AuthTable.INITIAL_POLICY));
    }
  }

  @GuardedBy("this")
  private void save(AuthPolicyRecord record) {
    try {
      record.write(file.get().orElseThrow());
    } catch (IOException e) {
      LOG.warn(
          "cannot save the access control policy; after a restart, this node must catch up with"
              + " the leader before it knows the policy",
          e);
      markUnknown();
    }
    publish(Optional.of(record.policy()));
  }

  /** Empties the file, which needs no free space, so that no outdated copy is used. */
  private void markUnknown() {
    try {
      AuthPolicyRecord.clear(file.get().orElseThrow());
    } catch (IOException e) {
      LOG.warn(
          "cannot clear the saved access control policy; after a restart, this node may enforce"
              + " an older policy until it has replayed its log",
          e);
    }
  }

  @GuardedBy("this")
  private void publish(Optional<AuthPolicy> policy) {
    if (!policy.equals(current)) {
      current = policy;
      listeners.forEach(Runnable::run);
    }
  }
}
