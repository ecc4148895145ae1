package io.quorate.client.internal;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.quorate.client.ErrorCode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ErrorMapperTest {

  /**
   * Verifies that every protocol error code maps to a client error code. A response with an
   * unmapped code would close the stream on which it arrives.
   */
  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"ERROR_CODE_UNSPECIFIED", "UNRECOGNIZED", "INTERNAL"})
  void mapsEveryProtocolErrorCode(io.quorate.proto.v1.ErrorCode code) {
    assertNotEquals(ErrorCode.INTERNAL, ErrorMapper.code(code));
  }

  @Test
  void wrongPortErrorPointsToTheClientPort() {
    var status = Status.UNIMPLEMENTED.withDescription("Method not found: quorate.v1.Kv/Stream");
    assertTrue(ErrorMapper.text("n1:7401", status, null).contains("base_port"));
  }
}
