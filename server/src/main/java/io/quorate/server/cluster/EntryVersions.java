package io.quorate.server.cluster;

import io.quorate.command.Entry;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

/**
 * Which version of log entries this node may write when it leads. One that a member does not know
 * would stop that member: so it is version 1 until all were asked in this leadership, or until the
 * node has applied newer ones, which its members must then know. Any thread.
 */
public final class EntryVersions {
  private final IntSupplier applied;
  private volatile int known = 1;
  private volatile CompletableFuture<Void> asked = new CompletableFuture<>();

  /**
   * @param applied the newest version of the entries that this node has applied, 1 if there was
   *     none
   */
  public EntryVersions(IntSupplier applied) {
    this.applied = applied;
  }

  public int usable() {
    return Math.max(known, applied.getAsInt());
  }

  /**
   * Completes once {@link #usable} is the newest version that all members apply: at once where the
   * log has such entries, else when all have answered, or a second later because one is silent.
   */
  public CompletableFuture<Void> asked() {
    return usable() >= Entry.VERSION
        ? CompletableFuture.completedFuture(null)
        : asked.completeOnTimeout(null, 1, TimeUnit.SECONDS);
  }

  /** Every member applies entries of this version, and one of them perhaps no newer. */
  public void allKnow(int version) {
    known = Math.max(known, version);
    asked.complete(null);
  }

  /** Nobody was asked: this node does not lead any more. */
  public void forget() {
    known = 1;
    if (asked.isDone()) {
      asked = new CompletableFuture<>();
    }
  }
}
