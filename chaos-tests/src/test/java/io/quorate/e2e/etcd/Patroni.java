package io.quorate.e2e.etcd;

import io.quorate.chaos.Await;
import io.quorate.harness.os.PortAllocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A Patroni process and its PostgreSQL server. Closing it kills both with SIGKILL. */
final class Patroni implements AutoCloseable {
  /** The TTL of the leader key, which is the shortest that Patroni allows. */
  static final Duration TTL = Duration.ofSeconds(20);

  private final String root = Program.installed("debian/patroni");
  private final String postgres = root + "/usr/lib/postgresql/15/bin";
  private final int port = PortAllocator.block();
  private final Path directory;
  private final Program program;

  /**
   * Starts a member of the cluster {@code orders}, without waiting for it.
   *
   * @param release the directory in {@code target/debian} that has the version to run
   * @param directory a new directory, whose name becomes the member's name
   * @param etcd3 the entries of the configuration's {@code etcd3} section
   */
  Patroni(String release, Path directory, String etcd3) throws IOException {
    this.directory = Files.createDirectories(directory).toAbsolutePath();
    Files.writeString(
        directory.resolve("patroni.yml"),
        """
        scope: orders
        name: %1$s
        etcd3: {%2$s}
        restapi: {listen: '127.0.0.1:%4$d'}
        watchdog: {mode: 'off'}
        bootstrap:
          dcs: {ttl: %5$d, loop_wait: 2, retry_timeout: 9}
          initdb: [no-sync]
        postgresql:
          listen: 127.0.0.1:%3$d
          connect_address: 127.0.0.1:%3$d
          bin_dir: %6$s
          data_dir: %7$s/data
          basebackup: [no-sync, checkpoint: fast]
          authentication: {superuser: {username: postgres}, replication: {username: replicator}}
          parameters: {unix_socket_directories: '', dynamic_shared_memory_type: mmap}
        """
            .formatted(
                directory.getFileName(),
                etcd3,
                port,
                port + 1,
                TTL.toSeconds(),
                postgres,
                this.directory));
    // PostgreSQL refuses to run as root. The capability lets it reach the build directory.
    var command =
        List.of(
            "setpriv",
            "--reuid=nobody",
            "--securebits=+no_setuid_fixup",
            "--inh-caps=+dac_override",
            "--ambient-caps=+dac_override",
            root + "/usr/bin/python3",
            "-B",
            "-m",
            "patroni",
            "patroni.yml");
    var environment =
        Map.of(
            "HOME",
            this.directory.toString(),
            "LD_LIBRARY_PATH",
            Program.libraryPath(root),
            "PYTHONPATH",
            Program.installed("debian/" + release + "/usr/lib/python3/dist-packages"));
    program = new Program(directory, environment, command);
  }

  Program program() {
    return program;
  }

  /** Runs a statement that must succeed, and returns its result. */
  String sql(String statement) throws IOException, InterruptedException {
    return psql(statement).awaitSuccess();
  }

  void awaitResult(String query, String expected) {
    Await.until(
        query + " returns " + expected,
        Program.TIMEOUT,
        () -> {
          Program psql = psql(query);
          return psql.awaitExit() == 0 && psql.output().equals(expected);
        },
        program::tail);
  }

  private Program psql(String statement) throws IOException {
    return new Program(
        directory,
        Map.of("LD_LIBRARY_PATH", Program.libraryPath(root)),
        List.of(postgres + "/psql", "-XAtc", statement, "postgresql://postgres@127.0.0.1:" + port));
  }

  void kill() throws IOException {
    program.close();
    Path pidFile = directory.resolve("data/postmaster.pid");
    if (Files.exists(pidFile)) {
      ProcessHandle.of(Long.parseLong(Files.readAllLines(pidFile).getFirst())).stream()
          .flatMap(server -> Stream.concat(Stream.of(server), server.descendants()))
          .toList()
          .forEach(ProcessHandle::destroyForcibly);
      Files.delete(pidFile);
    }
  }

  @Override
  public void close() throws IOException {
    kill();
  }
}
