package io.quorate.e2e.etcd;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.harness.os.PortAllocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A real etcd 3.5 with one member, which {@code lab/install-tools} installs.
 *
 * @param address the host and port of both gRPC and the JSON gateway
 */
record RealEtcd(Process process, String address) implements AutoCloseable {
  private static final Path PROGRAM =
      Path.of("target/debian/etcd-server/usr/bin/etcd").toAbsolutePath();

  /** Starts an empty store in a directory, and blocks until it serves. */
  static RealEtcd start(Path directory) throws IOException {
    assertTrue(Files.exists(PROGRAM), "etcd is missing; run chaos-tests/lab/install-tools");
    int port = PortAllocator.block();
    var address = "127.0.0.1:" + port;
    var log = directory.resolve("etcd.log");
    var process =
        new ProcessBuilder(
                PROGRAM.toString(),
                "--data-dir=" + directory.resolve("etcd"),
                "--unsafe-no-fsync",
                "--listen-client-urls=http://" + address,
                "--advertise-client-urls=http://" + address,
                "--listen-peer-urls=http://127.0.0.1:" + (port + 1))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    var server = new RealEtcd(process, address);
    try {
      await("etcd serves; see " + log)
          .until(() -> Files.readString(log).contains("serving client traffic"));
      return server;
    } catch (RuntimeException e) {
      server.close();
      throw e;
    }
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
