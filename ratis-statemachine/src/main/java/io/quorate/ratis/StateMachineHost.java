package io.quorate.ratis;

import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * What the state machine needs from the node it lives in. Notifications come on Ratis' threads:
 * hand off, never block.
 */
public interface StateMachineHost {
  /**
   * The division begins to start. When that fails Ratis closes neither the division nor its state
   * machine: the host must.
   */
  default void starting(RaftServer.Division division) throws IOException {}

  /**
   * Opens the current generation of the state; called when the division starts and after a
   * checkpoint was installed.
   */
  Engine open() throws IOException;

  /** Whether the state holds data; else only who belongs to the cluster, and its settings. */
  default boolean keepsData() {
    return true;
  }

  /** The division stopped or is about to replace its state: close the engine. */
  void close(Engine engine);

  /**
   * An entry that another node proposed is about to be applied. May wait a moment, for others to be
   * applied with it.
   *
   * @param index of the entry
   */
  default void awaitTurn(long index) {}

  /**
   * An entry is committed, to Ratis. Runs what applies it, in the order of the entries, once enough
   * members hold it: at once where that is what committed means.
   *
   * @param ownWrite whether this node proposed the entry and clients can observe its effect
   * @param replicas who must hold it and what follows; null = as before
   */
  default void whenHeld(
      TermIndex position, boolean ownWrite, @Nullable ReplicaSet replicas, Runnable apply) {
    apply.run();
  }

  /**
   * Up to where other members may apply entries, when Ratis calls all up to {@code committed}
   * committed. Any thread, often.
   */
  default long held(long committed) {
    return committed;
  }

  /** The state has applied everything up to here. */
  void applied(TermIndex position);

  /**
   * An entry of the log could not be applied, nor will any that follows it until the state is
   * opened again. The host must stop the division: Ratis does not know.
   */
  void applyFailed(TermIndex position, Throwable cause);

  /**
   * The leader has no log for us any more. Completes when a checkpoint is staged, ready for {@link
   * #open}; empty = none can be fetched yet, and the leader asks again.
   */
  CompletableFuture<Optional<TermIndex>> fetchCheckpoint(String leader, TermIndex firstAvailable);

  /** This term's leader, as Ratis sees it. */
  void leaderChanged(String leader);

  /** We lead and have applied our term's first entry. */
  void leaderReady();

  void notLeader();

  void configurationChanged(long term, long index);

  /** The local log cannot be written any more: pending requests will never be answered by Ratis. */
  void logFailed(Throwable cause);

  /** Ratis closed the division by itself. */
  void divisionClosed();
}
