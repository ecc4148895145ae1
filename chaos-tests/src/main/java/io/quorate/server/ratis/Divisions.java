package io.quorate.server.ratis;

import java.util.Optional;
import org.apache.ratis.server.RaftServer;

/** Gives tests in other packages access to a node's member of the Raft group. */
public final class Divisions {
  private Divisions() {}

  /** Returns the member, or empty while it is stopped. */
  public static Optional<RaftServer.Division> of(RatisGroup group) {
    return Optional.ofNullable(group.division().current());
  }
}
