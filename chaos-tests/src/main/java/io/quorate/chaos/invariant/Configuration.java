package io.quorate.chaos.invariant;

import io.quorate.proto.v1.RaftConfigurationStatus;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;

/** The member IDs of a Raft configuration, sorted so that their order does not affect equality. */
record Configuration(List<String> voters, List<String> previousVoters, List<String> learners) {
  Configuration {
    voters = voters.stream().sorted().toList();
    previousVoters = previousVoters.stream().sorted().toList();
    learners = learners.stream().sorted().toList();
  }

  static Configuration of(RaftConfigurationStatus status) {
    return new Configuration(
        status.getVoterIdsList(), status.getPreviousVoterIdsList(), status.getLearnerIdsList());
  }

  static Configuration of(RaftConfigurationProto entry) {
    return new Configuration(
        ids(entry.getPeersList()), ids(entry.getOldPeersList()), ids(entry.getListenersList()));
  }

  private static List<String> ids(List<RaftPeerProto> peers) {
    return peers.stream().map(peer -> peer.getId().toStringUtf8()).toList();
  }
}
