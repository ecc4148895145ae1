package io.quorate.harness.os;

import io.quorate.harness.HarnessException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Allocates free loopback ports in blocks of ten, one block per node. Thread-safe.
 *
 * <p>The ports are below the ephemeral range, so an outgoing connection cannot take one before the
 * node binds it. Allocation starts at a random block, which makes collisions between JVMs unlikely,
 * and proceeds in order, so a block is not reused until all others have been allocated.
 */
public final class PortAllocator {
  private static final int BLOCK_SIZE = 10;
  private static final int FIRST = 20_000;
  private static final int END = 32_000;
  private static final int BLOCK_COUNT = (END - FIRST) / BLOCK_SIZE;

  private static int next = FIRST + BLOCK_SIZE * ThreadLocalRandom.current().nextInt(BLOCK_COUNT);

  private PortAllocator() {}

  /** Returns the first port of a free block. */
  public static int block() {
    return blocks(1);
  }

  /** Returns the first port of {@code count} consecutive free blocks. */
  public static synchronized int blocks(int count) {
    var size = count * BLOCK_SIZE;
    for (var attempt = 0; attempt < BLOCK_COUNT; attempt++) {
      var first = next + size <= END ? next : FIRST;
      next = first + size;
      if (IntStream.range(first, next).allMatch(PortAllocator::isFree)) return first;
    }
    throw HarnessException.failed(
        "no %d consecutive free ports between %d and %d".formatted(size, FIRST, END));
  }

  /** Returns whether a server could listen on this loopback port now. */
  public static boolean isFree(int port) {
    try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
