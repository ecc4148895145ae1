package io.quorate.fuzz;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.harness.os.PortAllocator;
import io.quorate.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The files of one fuzzing run, in the directory that {@code chaos-tests/fuzz/run} has prepared.
 */
final class Workspace {
  static final String HOST = "127.0.0.1";
  static final String NODE = "n1";

  /** A URL that refuses connections. */
  static final String CLOSED_URL = "http://" + HOST + ":1/";

  private static final Path ROOT = Path.of(System.getProperty("fuzz.directory"));

  private Workspace() {}

  /** Returns a path that is deleted after the run. */
  static Path temporary(String name) {
    return ROOT.resolve("work").resolve(name);
  }

  /** Adds a valid input from which the fuzzer starts: the header bytes, followed by the payload. */
  static void addSeed(byte[] payload, int... header) throws IOException {
    var input = Bytes.concat(new byte[header.length], payload);
    for (var i = 0; i < header.length; i++) input[i] = (byte) header[i];
    Files.write(ROOT.resolve("seeds").resolve(Hashing.sha256().hashBytes(input).toString()), input);
  }

  /** Creates a CA and the certificates of the node and the administrator. */
  static CertificateDirectory createCertificates() throws IOException {
    var certificates = new CertificateDirectory(temporary("tls"));
    certificates.createMissing("fuzz", Map.of(NODE, List.of(HOST, "*.example.com", "::1")));
    return certificates;
  }

  /** Returns the configuration of a single node that enforces access control. */
  static NodeConfig nodeConfig(Map<String, String> tlsSettings) throws IOException {
    var port = PortAllocator.blocks(1);
    var settings = new HashMap<>(tlsSettings);
    settings.put("preset", "ci");
    settings.put("node.name", NODE);
    settings.put("node.data_dir", temporary("data").toString());
    settings.put("listen.base_port", Integer.toString(port));
    settings.put("members", NODE + "=" + HOST + ":" + port);
    settings.put("membership.bootstrap_delay", "0s");
    settings.put("election.warm_up", "false");
    settings.put("disk.ballast_bytes", "0");
    settings.put("auth.required", "true");
    settings.put("etcd.enabled", "true");
    settings.put("listen.etcd_port", Integer.toString(port + 3));
    // Without an endpoint, the node ignores the trace context of a request.
    settings.put("tracing.endpoint", CLOSED_URL);
    return NodeConfig.load(null, Map.of(), settings);
  }
}
