package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.FakeCluster.Reaction;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Request;
import io.quorate.proto.v1.WriteReply;
import java.time.Duration;
import java.util.LinkedHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that a read with SESSION consistency asks the node for data that is at least as recent as
 * any response that the client has already seen.
 */
class SessionReadsTest {
  private final FakeCluster cluster = new FakeCluster(1);
  private final QuorateClient client = cluster.client().build();
  private final QuorateClient other = cluster.client().build();

  @AfterEach
  void close() {
    client.close();
    other.close();
    cluster.close();
  }

  @Test
  void everyResponseAdvancesTheSessionToken() {
    var kv = client.kv();
    var calls = new LinkedHashMap<String, Runnable>();
    for (var level :
        new Consistency[] {
          Consistency.LINEARIZABLE,
          Consistency.LEASE,
          Consistency.EVENTUAL,
          Consistency.SESSION,
          Consistency.bounded(Duration.ofSeconds(1))
        }) {
      calls.put("get " + level, () -> kv.withConsistency(level).get("a"));
    }
    calls.put("multi-get", () -> kv.multiGet("a", "b"));
    calls.put("page", () -> kv.scanPage(ScanOptions.all()));
    calls.put("put", () -> kv.put("a", "1"));
    calls.put(
        "rejected put",
        () ->
            assertThrows(
                PreconditionFailedException.class,
                () -> kv.put("a", "2", PutOptions.defaults().ifAbsent())));
    calls.put(
        "unmet concern",
        () -> assertThrows(ConcernNotMetException.class, this::putWithUnmetConcern));
    calls.forEach((name, call) -> {
      var expected = other.kv().put("elsewhere", name).write().token();
      call.run();
      var unused = kv.withConsistency(Consistency.SESSION).get("a");
      assertTrue(lastRequestedIndex() >= expected.index(), name);
    });
  }

  private PutResult putWithUnmetConcern() {
    var now = other.kv().put("elsewhere", "and the write").write().token();
    var token =
        io.quorate.proto.v1.ConsistencyToken.newBuilder().setEpoch(now.epoch()).setTerm(now.term());
    var write = WriteReply.newBuilder().setToken(token.setIndex(now.index()));
    var error = Error.newBuilder().setCode(ErrorCode.CONCERN_NOT_MET).setWrite(write);
    cluster.script((node, request) -> request.hasWrite() ? Reaction.error(error) : Reaction.SERVE);
    try {
      return client.kv().put("a", "3");
    } finally {
      cluster.script((node, request) -> Reaction.SERVE);
    }
  }

  /** Returns the minimum log index that the last read requested. */
  private long lastRequestedIndex() {
    var requests = cluster.node(1).received().stream().filter(Request::hasRead).toList();
    return requests.get(requests.size() - 1).getRead().getOptions().getToken().getIndex();
  }
}
