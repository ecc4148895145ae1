package io.quorate.bench.search;

import io.quorate.bench.peers.NodeLocation;
import io.quorate.bench.peers.PostgresqlCommand;
import io.quorate.bench.peers.ServerProcesses;
import io.quorate.harness.os.PortAllocator;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Runs a single PostgreSQL server with pgvector. Its HNSW index has the same graph parameters as
 * Quorate's and fits in the shared buffers. Statements are prepared and send vectors in binary.
 * {@code bench/search} puts the server on the path and the JDBC driver on the class path.
 */
final class PgvectorStore implements VectorStore {
  private static final List<String> SETTINGS =
      List.of(
          "shared_buffers=4GB",
          "maintenance_work_mem=4GB",
          "max_wal_size=4GB",
          // Plan each prepared statement once, and always use the index.
          "plan_cache_mode=force_generic_plan",
          "enable_seqscan=off",
          "jit=off");

  /** The subquery converts the parameter once, instead of once for each row. */
  private static final String SEARCH =
      "SELECT id, v <=> (SELECT ?::real[]::vector) AS distance FROM loaded ORDER BY distance LIMIT "
          + VectorDataSet.K;

  private interface Work<T> {
    T apply(Connection connection) throws SQLException;
  }

  private final ServerProcesses servers = new ServerProcesses();

  /** The idle connections, of which there is one for each caller. */
  private final BlockingQueue<Connection> connections = new LinkedBlockingQueue<>();

  PgvectorStore(Path directory, int dimension) throws Exception {
    var port = PortAllocator.block();
    servers.launch(
        PostgresqlCommand.of(PostgresqlCommand.INITDB, port, SETTINGS),
        Files.createDirectories(directory));
    var url =
        "jdbc:postgresql://%s:%d/postgres?user=%s&prepareThreshold=1"
            .formatted(NodeLocation.HOST, port, PostgresqlCommand.USER);
    while (connections.size() < ThroughputMeasurement.CALLERS) {
      servers.await(
          "PostgreSQL accepts connections",
          () -> connections.add(DriverManager.getConnection(url)));
    }
    execute("CREATE EXTENSION vector");
    for (var table : List.of("loaded", "inserted")) {
      // Plain storage keeps large vectors in the row, where they are cheapest to read.
      execute(
          "CREATE TABLE %s (id integer, v vector(%d) STORAGE PLAIN)".formatted(table, dimension));
    }
    index("inserted");
  }

  private <T> T withConnection(Work<T> work) throws SQLException, InterruptedException {
    var connection = connections.take();
    try {
      return work.apply(connection);
    } finally {
      connections.add(connection);
    }
  }

  private void execute(String sql) throws SQLException, InterruptedException {
    var _ = withConnection(connection -> execute(connection, sql));
  }

  private static boolean execute(Connection connection, String sql) throws SQLException {
    try (var statement = connection.createStatement()) {
      return statement.execute(sql);
    }
  }

  private void index(String table) throws SQLException, InterruptedException {
    execute(
        "CREATE INDEX ON %s USING hnsw (v vector_cosine_ops) WITH (m = 16, ef_construction = 100)"
            .formatted(table));
  }

  @Override
  public String name() {
    return "pgvector";
  }

  @Override
  public String version() throws SQLException, InterruptedException {
    var sql = "SELECT extversion FROM pg_extension WHERE extname = 'vector'";
    return withConnection(connection -> {
      try (var statement = connection.createStatement();
          var rows = statement.executeQuery(sql)) {
        if (!rows.next()) throw new SQLException("pgvector is not installed");
        return rows.getString(1)
            + " on PostgreSQL "
            + connection.getMetaData().getDatabaseProductVersion();
      }
    });
  }

  void load(VectorDataSet data) throws Exception {
    data.forEachBatch((first, vectors) -> insert("loaded", first, vectors));
    // Building the index after loading is faster, as pgvector's documentation explains.
    index("loaded");
    // Do this now, so that it does not happen in the background during the searches.
    execute("VACUUM ANALYZE loaded");
    execute("CHECKPOINT");
  }

  @Override
  public void insert(int number, float[] vector) throws Exception {
    insert("inserted", number, List.of(vector));
  }

  private void insert(String table, int firstId, List<float[]> vectors) throws Exception {
    var sql = "INSERT INTO " + table + " VALUES (?, ?::real[]::vector)";
    var _ =
        withConnection(connection -> {
          try (var statement = connection.prepareStatement(sql)) {
            for (var i = 0; i < vectors.size(); i++) {
              statement.setInt(1, firstId + i);
              statement.setObject(2, vectors.get(i));
              statement.addBatch();
            }
            return statement.executeBatch();
          }
        });
  }

  @Override
  public VectorDataSet.Finder withCandidates(int count) throws SQLException {
    for (var connection : connections) {
      var _ = execute(connection, "SET hnsw.ef_search = " + count);
    }
    return this::nearest;
  }

  private List<Integer> nearest(float[] vector) throws Exception {
    return withConnection(connection -> {
      try (var statement = connection.prepareStatement(SEARCH)) {
        statement.setObject(1, vector);
        var numbers = new ArrayList<Integer>();
        try (var rows = statement.executeQuery()) {
          while (rows.next()) numbers.add(rows.getInt(1));
        }
        return numbers;
      }
    });
  }

  @Override
  public List<ProcessHandle> processes() {
    return servers.processes();
  }

  /** Kills the server, which also closes the connections. */
  @Override
  public void close() {
    servers.close();
  }
}
