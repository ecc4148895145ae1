package io.quorate.chaos;

import io.grpc.InsecureChannelCredentials;
import io.quorate.chaos.invariant.NodeProbe;
import io.quorate.chaos.invariant.RaftInvariants;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.os.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that checks {@link RaftInvariants} after each test, on a cluster that {@code
 * quorate up} has started. With TLS, it checks only the nodes' files.
 */
final class LocalClusterInvariants implements AfterTestExecutionCallback {
  private final RaftInvariants invariants = new RaftInvariants();
  private final Supplier<Path> directory;

  LocalClusterInvariants(Supplier<Path> directory) {
    this.directory = directory;
  }

  @Override
  public void afterTestExecution(ExtensionContext context) throws IOException {
    check(invariants, LocalCluster.open(directory.get(), Map.of()));
  }

  static void check(RaftInvariants invariants, LocalCluster cluster) {
    var nodes = cluster.nodes();
    var plaintext = InsecureChannelCredentials.create();
    invariants.check(
        nodes.stream().map(it -> NodeProbe.of(it.name(), it.data(), it.grpc(), plaintext)).toList(),
        nodes.stream().flatMap(it -> new LogFile(it.log()).lines().stream()).toList());
  }
}
