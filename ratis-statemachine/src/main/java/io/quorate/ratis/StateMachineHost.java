package io.quorate.ratis;

import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * The services and callbacks that the state machine needs from its node. Notifications arrive on
 * Ratis threads, so implementations must hand off any slow work and never block.
 */
public interface StateMachineHost {
  /**
   * Called when the Ratis division (the local Raft member) begins to start. If startup fails, Ratis
   * closes neither the division nor its state machine, so the implementation must close them.
   */
  default void starting(RaftServer.Division division) throws IOException {}

  /** Opens the engine on the node's current database. Called when the local Raft member starts. */
  Engine open() throws IOException;

  /**
   * Returns whether this node stores user data. Returns false on a witness, a voting member that
   * stores only cluster membership and settings.
   */
  default boolean keepsData() {
    return true;
  }

  /** Closes the engine. Called when the local Raft member has stopped. */
  void close(Engine engine);

  /**
   * Called before an entry proposed by another node is applied. May block briefly so that several
   * entries can be applied together.
   *
   * @param index the index of the entry
   */
  default void awaitTurn(long index) {}

  /**
   * Called when Ratis considers an entry committed. Runs {@code apply}, in log order, once the
   * write quorum has stored the entry. If the Raft commit already guarantees that, {@code apply}
   * runs immediately.
   *
   * @param ownWrite whether this node proposed the entry and clients can observe its effect
   * @param replicas the in-sync set that applies from this entry on, or null if it is unchanged
   */
  default void whenReplicated(
      TermIndex position, boolean ownWrite, @Nullable ReplicaSet replicas, Runnable apply) {
    apply.run();
  }

  /**
   * Returns the commit index to advertise to other members, given the commit index that Ratis
   * computed. The result may be lower, so that members do not apply entries before the write quorum
   * has stored them. Called frequently and from any thread.
   */
  default long cappedCommitIndex(long commitIndex) {
    return commitIndex;
  }

  /**
   * Called after all entries up to the given position have been applied.
   *
   * @param nanos how long the engine took for the last entry
   */
  void applied(TermIndex position, long nanos);

  /**
   * Called when a log entry fails to apply. No later entry is applied until the engine is reopened.
   * Ratis is unaware of the failure, so the implementation must stop the local Raft member.
   */
  void applyFailed(TermIndex position, Throwable cause);

  /**
   * Downloads a snapshot because the leader has purged log entries that this node needs. The
   * implementation must then restart the local Raft member to install it. If the future fails, the
   * leader asks again.
   *
   * @param firstIndex the first index that the leader can send
   */
  CompletableFuture<?> fetchSnapshot(long firstIndex);

  /** Called when Ratis learns the leader of the current term. */
  void leaderChanged(String leader);

  /** Called when this node is the leader and has applied the first entry of its term. */
  void leaderReady();

  void notLeader();

  /** Called when a Raft configuration has been committed. */
  void configurationChanged();

  /**
   * Called when the local Raft log can no longer be written. Ratis will never complete the pending
   * requests.
   */
  void logFailed(Throwable cause);

  /**
   * Called when Ratis shuts down the local Raft member on its own initiative. Ratis calls that
   * member a division.
   */
  void divisionClosed();
}
