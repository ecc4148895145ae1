package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.junit.jupiter.api.Test;

/** Tests which entries the leader sends while the voters change from a, b, c and x to a, b, c. */
class ReplicationLimitTest {
  private static final LogEntryProto OLD = configuration(1, "", "abcx");
  private static final LogEntryProto JOINT = configuration(10, "abcx", "abc");
  private static final LogEntryProto FINAL = configuration(20, "", "abc");

  private final Map<String, Long> stored = new HashMap<>();
  private long committed = 5;

  @Test
  void aLeavingVoterReceivesWhatAMajorityOfTheNewVotersHasStored() {
    stored.putAll(Map.of("a", 14L, "x", 14L));
    assertEquals(5, limit("x", JOINT).index());
    stored.put("b", 12L);
    assertEquals(12, limit("x", JOINT).index());
    assertEquals(Long.MAX_VALUE, limit("c", JOINT).index());
  }

  @Test
  void theLimitLastsUntilTheFinalConfigurationIsCommitted() {
    committed = 19;
    assertEquals(19, limit("x", JOINT).index());
    assertEquals(19, limit("x", FINAL).index());
    committed = 20;
    assertEquals(Long.MAX_VALUE, limit("x", FINAL).index());
  }

  @Test
  void aNewLeaderDoesNotCountCopiesOfEntriesFromEarlierTerms() {
    stored.putAll(Map.of("a", 20L, "b", 19L, "c", 19L));
    assertEquals(5, limit("x", FINAL).index());
  }

  @Test
  void aRequestEndsAtTheLimit() {
    stored.putAll(Map.of("a", 12L, "b", 11L));
    assertEquals(request(JOINT, write(11)), limit("x", JOINT).apply(request(JOINT, write(11))));
    assertEquals(request(write(11)), limit("x", JOINT).apply(request(write(11), write(12))));
    assertNull(limit("x", JOINT).apply(request(write(12))));
    assertEquals(request(), limit("x", JOINT).apply(request()));
  }

  @Test
  void aConfigurationEntryWaitsUntilTheLeaderHasAdoptedIt() {
    assertEquals(request(write(9)), limit("x", OLD).apply(request(write(9), JOINT)));
  }

  private ReplicationLimit limit(String follower, LogEntryProto configuration) {
    return new ReplicationLimit(
        RaftPeerId.valueOf(follower),
        () -> LogProtoUtils.toRaftConfiguration(configuration),
        () -> committed,
        voter -> stored.getOrDefault(voter.toString(), -1L));
  }

  private static AppendEntriesRequestProto request(LogEntryProto... entries) {
    return AppendEntriesRequestProto.newBuilder().addAllEntries(List.of(entries)).build();
  }

  private static LogEntryProto write(long index) {
    return LogEntryProto.newBuilder().setIndex(index).build();
  }

  private static LogEntryProto configuration(long index, String previous, String voters) {
    return write(index).toBuilder()
        .setConfigurationEntry(
            RaftConfigurationProto.newBuilder()
                .addAllOldPeers(peers(previous))
                .addAllPeers(peers(voters)))
        .build();
  }

  private static List<RaftPeerProto> peers(String ids) {
    return ids.chars()
        .mapToObj(id -> RaftPeer.newBuilder().setId(Character.toString(id)).build())
        .map(RaftPeer::getRaftPeerProto)
        .toList();
  }
}
