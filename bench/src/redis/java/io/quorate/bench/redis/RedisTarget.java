package io.quorate.bench.redis;

import io.lettuce.core.api.StatefulRedisConnection;
import io.quorate.harness.load.Target;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A connection under load. A put is SET, done when it is in the log of the primary.
 *
 * @param replicas when there are any, WAIT follows in the same packet: as many have it too then
 */
record RedisTarget(StatefulRedisConnection<byte[], byte[]> connection, int replicas)
    implements Target {
  private static final long WAIT_MS = 5_000;

  @Override
  public CompletableFuture<?> put(byte[] key, byte[] value) {
    var commands = connection.async();
    var set = commands.set(key, value);
    if (replicas == 0) {
      connection.flushCommands();
      return set.toCompletableFuture();
    }
    var held = commands.waitForReplication(replicas, WAIT_MS);
    connection.flushCommands();
    return set.thenCombine(held, (_, count) -> acknowledged(count)).toCompletableFuture();
  }

  private long acknowledged(long count) {
    if (count < replicas) throw new IllegalStateException("%d replicas have it".formatted(count));
    return count;
  }

  @Override
  public CompletableFuture<?> get(byte[] key) {
    return connection.async().get(key).toCompletableFuture();
  }

  @Override
  public boolean isHit(@Nullable Object answer) {
    return answer != null;
  }
}
