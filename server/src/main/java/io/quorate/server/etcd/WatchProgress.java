package io.quorate.server.etcd;

import java.util.Collection;
import java.util.HashSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Decides when to answer the progress requests of one stream. Used only on its call's executor.
 *
 * <p>A client resumes all of the stream's watches after the reply's revision. Every watch must
 * therefore have delivered that revision, or events would be lost, and none may have sent a later
 * one, or events would be repeated. The watches first catch up with the request independently, so
 * that a long replay delays no other watch. If some are ahead by then, they pause for the rest.
 */
final class WatchProgress {
  private final Collection<EtcdWatch> watches;
  private final Consumer<EtcdWatch> wake;
  private final Set<EtcdWatch> behind = new HashSet<>();
  private long unanswered;
  private long target;
  private boolean pausing;

  /** Takes a live view of the stream's watches, and the action that has one polled again. */
  WatchProgress(Collection<EtcdWatch> watches, Consumer<EtcdWatch> wake) {
    this.watches = watches;
    this.wake = wake;
  }

  void request(long currentRevision) {
    unanswered++;
    restart(currentRevision);
  }

  /** Makes the pending replies cover all watches, including one that has just been created. */
  void restart(long currentRevision) {
    resume();
    // As in etcd, there is no reply while a watch waits for a future revision.
    if (unanswered > 0 && watches.stream().allMatch(watch -> watch.start - 1 <= currentRevision)) {
      await(currentRevision);
    } else {
      unanswered = 0;
    }
  }

  private void await(long revision) {
    target = Math.max(target, revision);
    for (EtcdWatch watch : watches) {
      if (watch.delivered() < target) {
        behind.add(watch);
        watch.stream.requestProgress(target);
      }
    }
  }

  private void resume() {
    if (pausing) {
      pausing = false;
      watches.forEach(wake);
    }
  }

  boolean pauses(EtcdWatch watch) {
    return pausing && !behind.contains(watch);
  }

  void advanced(EtcdWatch watch) {
    if (watch.delivered() >= target) {
      remove(watch);
    }
  }

  void remove(EtcdWatch watch) {
    behind.remove(watch);
  }

  /** Returns the revision of a reply that must be sent before any further event, if one is due. */
  OptionalLong poll() {
    if (watches.isEmpty()) {
      unanswered = 0;
    }
    while (unanswered > 0 && behind.isEmpty()) {
      long furthest = watches.stream().mapToLong(EtcdWatch::announced).max().orElseThrow();
      if (furthest <= target) {
        unanswered--;
        resume();
        return OptionalLong.of(target);
      }
      pausing = true;
      await(furthest);
    }
    return OptionalLong.empty();
  }
}
