package io.quorate.chaos;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.harness.os.PortAllocator;
import io.quorate.harness.os.Shell;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A real S3 server on the loopback interface, with one empty bucket named {@code backups}. {@code
 * lab/install-tools} installs the programs.
 */
record S3Server(Process process, String endpoint) implements AutoCloseable {
  static final String REGION = "eu-central-1";
  static final String ACCESS_KEY = "GK" + "0".repeat(24);
  static final String SECRET_KEY = "1".repeat(64);

  /**
   * Starts MinIO.
   *
   * @param certificates a directory with {@code public.crt} and {@code private.key} for HTTPS, or
   *     an empty one for HTTP
   */
  static S3Server minio(Path directory, Path certificates) throws IOException {
    int port = PortAllocator.block();
    Path data = directory.resolve("data");
    Files.createDirectories(data.resolve("backups"));
    var minio =
        new ProcessBuilder(
            program("minio"),
            "server",
            "--address=127.0.0.1:" + port,
            "--certs-dir=" + certificates,
            data.toString());
    minio
        .environment()
        .putAll(
            Map.of(
                "MINIO_ROOT_USER", ACCESS_KEY,
                "MINIO_ROOT_PASSWORD", SECRET_KEY,
                "MINIO_SITE_REGION", REGION,
                "MINIO_BROWSER", "off",
                "MINIO_UPDATE", "off"));
    var scheme = Files.exists(certificates.resolve("public.crt")) ? "https" : "http";
    return start(minio, directory, scheme, port);
  }

  /** Starts Garage. */
  static S3Server garage(Path directory) throws IOException {
    int port = PortAllocator.block();
    Path config =
        Files.writeString(
            Files.createDirectories(directory).resolve("garage.toml"),
            """
            metadata_dir = "%s"
            data_dir = "%s"
            db_engine = "sqlite"
            replication_factor = 1
            rpc_bind_addr = "127.0.0.1:%d"
            rpc_public_addr = "127.0.0.1:%3$d"
            rpc_secret = "%s"
            [s3_api]
            s3_region = "%s"
            api_bind_addr = "127.0.0.1:%d"
            """
                .formatted(
                    directory.resolve("meta"),
                    directory.resolve("data"),
                    port + 1,
                    "2".repeat(64),
                    REGION,
                    port));
    var garage = "'%s' -c '%s' ".formatted(program("garage"), config);
    var server =
        start(new ProcessBuilder("sh", "-c", "exec " + garage + "server"), directory, "http", port);
    try {
      var node = Shell.run("sh", "-c", garage + "node id -q 2>/dev/null").substring(0, 16);
      for (var command :
          List.of(
              "layout assign -z local -c 1G " + node,
              "layout apply --version 1",
              "key import --yes %s %s".formatted(ACCESS_KEY, SECRET_KEY),
              "bucket create backups",
              "bucket allow --read --write backups --key " + ACCESS_KEY)) {
        Shell.run("sh", "-c", garage + command);
      }
      return server;
    } catch (RuntimeException e) {
      server.close();
      throw e;
    }
  }

  private static S3Server start(ProcessBuilder program, Path directory, String scheme, int port)
      throws IOException {
    Path log = directory.resolve("server.log");
    var process = program.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    Await.until("the S3 server listens", Cluster.TIMEOUT, () -> listens(port), () -> "see " + log);
    return new S3Server(process, "%s://127.0.0.1:%d".formatted(scheme, port));
  }

  private static boolean listens(int port) {
    try (var _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static String program(String name) {
    Path program = Path.of("target", "s3-servers", "bin", name).toAbsolutePath();
    Privileged.require(
        "backups on S3",
        Files.isExecutable(program) ? Optional.empty() : Optional.of(name + " is not installed"));
    return program.toString();
  }

  /** Returns the environment variables for accessing this server with static keys. */
  Map<String, String> environment() {
    return Map.of(
        "AWS_ENDPOINT_URL", endpoint,
        "AWS_DEFAULT_REGION", REGION,
        "AWS_ACCESS_KEY_ID", ACCESS_KEY,
        "AWS_SECRET_ACCESS_KEY", SECRET_KEY);
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
