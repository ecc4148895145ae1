package io.quorate.bench.postgresql;

import io.quorate.bench.peers.Peer;
import io.quorate.bench.peers.Place;
import io.quorate.bench.peers.Servers;
import io.quorate.bench.turns.Clients;
import io.quorate.bench.turns.Row;
import io.quorate.server.config.ReplicationMode;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.postgresql.ds.PGSimpleDataSource;

/** PostgreSQL; the first node is the primary. */
public final class PostgresqlPeer extends Servers implements Peer {
  private static final String USER = "bench";
  private static final int ANSWER_SECONDS = 10;

  /** More than the callers of any row. */
  private static final int MOST_CONNECTIONS = 300;

  private List<Place> places = List.of();
  private String commit = "on";
  private String version = "";

  @Override
  public boolean isCompiledLate() {
    return false;
  }

  @Override
  public String name() {
    return "postgresql";
  }

  @Override
  public boolean replicate(ReplicationMode mode) {
    commit =
        switch (mode) {
          case ASYNC -> "local";
          case CONSENSUS, SEMI_SYNC -> "on";
          case SYNC -> "remote_apply";
        };
    return true;
  }

  @Override
  public Optional<String> meaning(Row row) {
    var what =
        switch (row.work()) {
          case PUT -> "prepared upsert, synchronous_commit " + commit + ", ANY 1 of two standbys";
          case GET, GET_LEASE -> "prepared SELECT at the primary";
          case GET_FOLLOWER -> "";
          case GET_EVENTUAL -> "prepared SELECT at the standbys";
        };
    return Optional.of(what + "; a connection for each caller; no consensus")
        .filter(_ -> !what.isEmpty());
  }

  @Override
  public void start(Path folder) throws IOException {
    places = Place.three(folder);
    var primary = places.getFirst();
    start(
        primary,
        "initdb --pgdata data --username %s --auth trust --encoding UTF8 --no-locale"
            .formatted(USER));
    await("postgresql takes connections", this::connects);
    for (var standby : places.subList(1, places.size())) {
      start(
          standby,
          "pg_basebackup --pgdata data --host %s --port %d --username %s --checkpoint fast"
                  .formatted(Place.HOST, primary.port(), USER)
              + " --write-recovery-conf");
    }
    await("both standbys of postgresql follow", this::takesWrites);
  }

  /** Makes the data of a node by that command, then runs the server on it. */
  private void start(Place place, String preparation) throws IOException {
    var command = new ArrayList<String>();
    // It refuses to run as root, but not as root by another name, whose files are as well root's.
    if (System.getProperty("user.name").equals("root")) {
      command.addAll(List.of("unshare", "--ipc", "--map-user=daemon", "--map-group=daemon"));
    }
    command.addAll(List.of("sh", "-c", preparation + " && exec postgres -D data \"$@\"", "sh"));
    var settings =
        List.of(
            "listen_addresses=" + Place.HOST,
            "port=" + place.port(),
            "unix_socket_directories=",
            "max_connections=" + MOST_CONNECTIONS,
            "synchronous_commit=" + commit,
            "synchronous_standby_names=ANY 1 (*)",
            // The default of 1 GB is a checkpoint every minute or so under this load.
            "max_wal_size=4GB",
            // So that a standby which is slow for a moment still finds what it lacks.
            "wal_keep_size=2GB");
    for (var setting : settings) command.addAll(List.of("-c", setting));
    launch(command, place.folder());
  }

  private boolean connects() throws SQLException {
    try (var connection = open(places.getFirst())) {
      version = connection.getMetaData().getDatabaseProductVersion();
      return true;
    }
  }

  private boolean takesWrites() throws SQLException {
    try (var connection = open(places.getFirst());
        var statement = connection.createStatement()) {
      try (var standbys =
          statement.executeQuery(
              "SELECT count(*) FROM pg_stat_replication"
                  + " WHERE application_name = 'walreceiver' AND state = 'streaming'")) {
        if (!standbys.next() || standbys.getInt(1) < places.size() - 1) return false;
      }
      var _ = statement.executeUpdate(PostgresqlTarget.TABLE);
      return true;
    }
  }

  private static Connection open(Place place) throws SQLException {
    var source = new PGSimpleDataSource();
    source.setServerNames(new String[] {Place.HOST});
    source.setPortNumbers(new int[] {place.port()});
    source.setDatabaseName("postgres");
    source.setUser(USER);
    source.setSocketTimeout(ANSWER_SECONDS);
    // The server prepares a statement at its first use instead of its fifth.
    source.setPrepareThreshold(1);
    return source.getConnection();
  }

  @Override
  public String version() {
    return version;
  }

  /*
   * The server works off a connection one transaction after the other, each with its wait for the disk and the standbys. With a
   * connection for each caller they wait together, for one fsync.
   */
  @Override
  public Clients clients(Row row) throws IOException {
    var nodes =
        switch (row.work()) {
          case PUT, GET, GET_LEASE, GET_FOLLOWER -> places.subList(0, 1);
          case GET_EVENTUAL -> places.subList(1, places.size());
        };
    var targets = new ArrayList<PostgresqlTarget>();
    try {
      for (var i = 0; i < row.callers(); i++) {
        targets.add(new PostgresqlTarget(open(nodes.get(i % nodes.size()))));
      }
    } catch (SQLException e) {
      close(targets);
      throw new IOException(e);
    }
    return new Clients(targets, () -> close(targets));
  }

  private static void close(List<PostgresqlTarget> targets) {
    targets.forEach(PostgresqlTarget::close);
  }
}
