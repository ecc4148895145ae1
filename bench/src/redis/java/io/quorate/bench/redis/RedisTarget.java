package io.quorate.bench.redis;

import io.lettuce.core.api.StatefulRedisConnection;
import io.quorate.harness.load.LoadTarget;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends load over one Redis connection. A put is a SET, which completes once it is in the primary's
 * append-only file.
 *
 * @param replicas the number of replicas that must also receive a put; if positive, a WAIT is sent
 *     in the same packet
 */
record RedisTarget(StatefulRedisConnection<byte[], byte[]> connection, int replicas)
    implements LoadTarget {
  private static final long WAIT_MS = 5_000;

  @Override
  public CompletableFuture<?> put(byte[] key, byte[] value) {
    var commands = connection.async();
    var set = commands.set(key, value);
    if (replicas == 0) {
      connection.flushCommands();
      return set.toCompletableFuture();
    }
    var replicated = commands.waitForReplication(replicas, WAIT_MS);
    connection.flushCommands();
    return set.thenCombine(replicated, (_, count) -> acknowledged(count)).toCompletableFuture();
  }

  private long acknowledged(long count) {
    if (count < replicas)
      throw new IllegalStateException("only %d replicas acknowledged the write".formatted(count));
    return count;
  }

  @Override
  public CompletableFuture<?> get(byte[] key) {
    return connection.async().get(key).toCompletableFuture();
  }

  @Override
  public boolean isHit(@Nullable Object result) {
    return result != null;
  }
}
