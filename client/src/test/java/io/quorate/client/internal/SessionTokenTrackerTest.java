package io.quorate.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.PutResult;
import io.quorate.proto.v1.Reply;
import io.quorate.proto.v1.WriteReply;
import org.junit.jupiter.api.Test;

class SessionTokenTrackerTest {
  private final SessionTokenTracker token = new SessionTokenTracker();

  private void put(ConsistencyToken at) {
    var result = OperationResult.newBuilder().setPut(PutResult.getDefaultInstance()).setRevision(1);
    token.observe(
        Reply.newBuilder()
            .setWrite(WriteReply.newBuilder().setResult(result).setToken(at))
            .build());
  }

  @Test
  void writeFromAnEarlierEpochNeedsVerification() {
    put(ConsistencyToken.newBuilder().setEpoch(1).setTerm(1).setIndex(7).build());
    assertNull(token.unverifiedWrite(1));
    var write = token.unverifiedWrite(2);
    assertNotNull(write);
    assertEquals(7, write.index());
    token.markVerified(write);
    assertNull(token.unverifiedWrite(2));
  }

  /**
   * Verifies that the client does not try to check whether a write survived a failover if the
   * write's response had no log position. Such a check would be retried indefinitely.
   */
  @Test
  void writeWithoutAPositionNeedsNoVerification() {
    put(ConsistencyToken.getDefaultInstance());
    assertNull(token.unverifiedWrite(1));
  }
}
