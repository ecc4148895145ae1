package io.quorate.bench.postgresql;

import io.quorate.harness.load.LoadTarget;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Sends benchmark operations over one JDBC connection. JDBC calls block, so each connection has its
 * own virtual thread. The load generator issues its next operation from the same thread, which
 * avoids a thread switch.
 */
final class PostgresqlTarget implements LoadTarget, AutoCloseable {
  /**
   * The table definition. The fill factor leaves room for HOT updates, so a put does not modify the
   * index.
   */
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
    return submit(() -> {
      put.setBytes(1, key);
      put.setBytes(2, value);
      return put.executeUpdate();
    });
  }

  @Override
  public CompletableFuture<?> get(byte[] key) {
    return submit(() -> {
      get.setBytes(1, key);
      try (var rows = get.executeQuery()) {
        return rows.next() ? rows.getBytes(1) : new byte[0];
      }
    });
  }

  private <T> CompletableFuture<T> submit(Callable<T> call) {
    var result = new CompletableFuture<T>();
    thread.execute(() -> {
      try {
        result.complete(call.call());
      } catch (Exception e) {
        result.completeExceptionally(e);
      }
    });
    return result;
  }

  @Override
  public boolean isHit(@Nullable Object result) {
    return result instanceof byte[] value && value.length > 0;
  }

  @Override
  public void close() {
    thread.close();
    try {
      connection.close();
    } catch (SQLException e) {
      // Ignore the failure. The server has exited, so the connection is already closed.
    }
  }
}
