package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.proto.v1.ErrorCode;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.TransferLeadershipException;
import org.junit.jupiter.api.Test;

class RaftExceptionTranslatorTest {
  @Test
  void reportsAFailedTransferWithoutRatisInternals() {
    var ratis =
        new TransferLeadershipException(
            "n1@group-4F5A: Failed to transfer leadership to n2 (timed out 2s): current leader is"
                + " n1");
    var error = new RaftExceptionTranslator(() -> "").ofAdmin(ratis).error();
    assertEquals(ErrorCode.TIMEOUT, error.getCode());
    assertFalse(error.getMessage().contains("group-"), error::getMessage);
  }

  @Test
  void messagesContainNoRatisIdsOrRawTerms() {
    var id = "60cb109d-5c1e-4c57-9d0a-3f2b8a7c9e11@group-6C28A1B2C3D4";
    var failures = new RaftExceptionTranslator(() -> "");
    assertEquals(
        "the leader is stepping down",
        failures
            .ofAdmin(new LeaderSteppingDownException(id + " is stepping down"))
            .error()
            .getMessage());
    assertEquals(
        "this node failed at epoch 2, term 1, index 9",
        RaftExceptionTranslator.firstLine(
            new IllegalStateException(id + "-SegmentedRaftLog failed at (t:1995200000001, i:9)")));
  }
}
