package io.quorate.harness.os;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class PortAllocatorTest {
  @Test
  void consecutiveAllocationsDoNotOverlap() {
    var first = PortAllocator.blocks(3);
    var second = PortAllocator.block();
    assertTrue(second >= first + 30 || second + 10 <= first, first + " and " + second);
  }

  @Test
  void aPortWithAListenerIsNotFree() throws IOException {
    try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertFalse(PortAllocator.isFree(server.getLocalPort()));
    }
  }
}
