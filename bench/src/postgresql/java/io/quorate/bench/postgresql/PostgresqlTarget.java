package io.quorate.bench.postgresql;

import io.quorate.harness.load.Target;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * A connection under load, with a virtual thread of its own, since the driver waits for each
 * answer. The caller's next operation begins on that thread too, without a hop to another.
 */
final class PostgresqlTarget implements Target, AutoCloseable {
  /** Room for new versions beside the old ones: then a put leaves the index alone. */
  static final String TABLE =
      "CREATE TABLE IF NOT EXISTS kv (key bytea PRIMARY KEY, value bytea NOT NULL)"
          + " WITH (fillfactor = 50)";

  private final Connection connection;
  private final PreparedStatement put;
  private final PreparedStatement get;
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Thread.ofVirtual().factory());

  PostgresqlTarget(Connection connection) throws SQLException {
    this.connection = connection;
    this.put =
        connection.prepareStatement(
            "INSERT INTO kv VALUES (?, ?) ON CONFLICT (key) DO UPDATE SET value = EXCLUDED.value");
    this.get = connection.prepareStatement("SELECT value FROM kv WHERE key = ?");
  }

  @Override
  public CompletableFuture<?> put(byte[] key, byte[] value) {
    return answer(
        () -> {
          put.setBytes(1, key);
          put.setBytes(2, value);
          return put.executeUpdate();
        });
  }

  @Override
  public CompletableFuture<?> get(byte[] key) {
    return answer(
        () -> {
          get.setBytes(1, key);
          try (var rows = get.executeQuery()) {
            return rows.next() ? rows.getBytes(1) : new byte[0];
          }
        });
  }

  private <T> CompletableFuture<T> answer(Callable<T> question) {
    var answer = new CompletableFuture<T>();
    thread.execute(
        () -> {
          try {
            answer.complete(question.call());
          } catch (Exception e) {
            answer.completeExceptionally(e);
          }
        });
    return answer;
  }

  @Override
  public boolean isHit(@Nullable Object answer) {
    return answer instanceof byte[] value && value.length > 0;
  }

  @Override
  public void close() {
    thread.close();
    try {
      connection.close();
    } catch (SQLException e) {
      // The server has ended, and the connection with it.
    }
  }
}
