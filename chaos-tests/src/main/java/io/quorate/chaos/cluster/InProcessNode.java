package io.quorate.chaos.cluster;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.chaos.Await;
import io.quorate.chaos.network.Network;
import io.quorate.harness.local.NodeDirectory;
import io.quorate.server.ServerNodes;
import io.quorate.server.api.StartupException;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.ServerNode;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A node in this JVM, which is created and started as the server's main class does it. */
final class InProcessNode implements RunningNode {
  private static final Logger LOG = LoggerFactory.getLogger(InProcessNode.class);

  private final NodeDirectory files;
  private final InProcessLog log;
  private final Network.Endpoint endpoint;
  private final NodeFaults faults = new NodeFaults(this::server);
  private final Thread starter;
  private volatile @Nullable ServerNode node;
  private volatile OptionalInt exitCode = OptionalInt.empty();
  private volatile boolean stopping;
  private final boolean failureExpected;
  private volatile @Nullable Exception failure;

  /** Starts the node without waiting for it to be ready. */
  InProcessNode(
      NodeDirectory files, Map<String, String> settings, Network network, List<?> interceptors) {
    this(files, settings, network, interceptors, false);
  }

  private InProcessNode(
      NodeDirectory files,
      Map<String, String> settings,
      Network network,
      List<?> interceptors,
      boolean failureExpected) {
    this.failureExpected = failureExpected;
    var config = NodeConfig.load(files.config(), Map.of(), settings);
    var raftAddress = config.advertiseHost() + ":" + config.get(NetworkSettings.RAFT_PORT);
    this.files = files;
    this.log = new InProcessLog(files.log());
    this.endpoint = network.attach(config.nodeName(), raftAddress, log);
    var all = new ArrayList<Object>(interceptors);
    all.addAll(endpoint.interceptors());
    all.add(faults.interceptor());
    var intercepted = config.withInterceptors(all);
    this.starter =
        Thread.ofPlatform()
            .daemon()
            .name("start-" + config.nodeName())
            .unstarted(() -> log.execute(() -> start(intercepted)));
    starter.start();
  }

  private void start(NodeConfig config) {
    try {
      var created = ServerNodes.create(config);
      node = created;
      endpoint.addId(created.status().getNodeId());
      created.start();
    } catch (IOException | InterruptedException | RuntimeException e) {
      failure = e;
      // A removed or halted node keeps running, so that it can report the reason.
      if (!stopping
          && !failureExpected
          && !(e instanceof StartupException startup && startup.isRetired())) {
        LOG.error("cannot start: {}", e.getMessage(), e);
        close(1);
      }
    }
  }

  /** Starts a node that is expected to fail, stops it, and returns the failure. */
  static Exception awaitFailure(
      NodeDirectory files, Map<String, String> settings, Network network, List<?> interceptors) {
    var node = new InProcessNode(files, settings, network, interceptors, true);
    try {
      Uninterruptibles.joinUninterruptibly(node.starter, Cluster.TIMEOUT);
      var failure = node.failure;
      if (failure == null) throw new AssertionError("the node did not refuse to start");
      return failure;
    } finally {
      node.terminate();
    }
  }

  /** Returns the node, as soon as it has been created. */
  ServerNode server() {
    return Await.value(
        "the node in " + files.path() + " is created",
        Cluster.TIMEOUT,
        () -> Optional.ofNullable(node),
        () -> String.valueOf(failure));
  }

  NodeFaults faults() {
    return faults;
  }

  boolean isStarted() {
    return !starter.isAlive();
  }

  boolean isReady() {
    var created = node;
    return created != null && !starter.isAlive() && created.notReadyReason().isEmpty();
  }

  @Override
  public OptionalInt exitCode() {
    return exitCode;
  }

  /**
   * Simulates SIGKILL. The node is disconnected, and then shut down, but its directory is reset to
   * a copy from before the shutdown. It therefore neither hands over nor flushes anything.
   */
  @Override
  public void kill() {
    if (exitCode.isPresent()) return;
    endpoint.disconnect();
    var copy = files.path().resolve("killed");
    Await.until(
        "the directory " + files.data() + " is copied",
        STOP_TIMEOUT,
        () -> copyUnchanged(files.data(), copy),
        () -> "it keeps changing");
    log.mute();
    stop(137);
    try {
      DurableFiles.deleteTree(files.data());
      Files.move(copy, files.data());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Copies a directory. Returns false if it has changed meanwhile, so that the copy is invalid. */
  private static boolean copyUnchanged(Path source, Path target) throws IOException {
    DurableFiles.deleteTree(target);
    var before = list(source);
    for (var file : before) {
      Files.copy(file.path, target.resolve(source.relativize(file.path)));
    }
    return list(source).equals(before);
  }

  private record FileVersion(Path path, long size, Object modified) {}

  private static List<FileVersion> list(Path directory) throws IOException {
    var versions = new ArrayList<FileVersion>();
    try (var paths = Files.walk(directory)) {
      for (var path : paths.sorted().toList()) {
        var file = Files.readAttributes(path, BasicFileAttributes.class);
        versions.add(new FileVersion(path, file.size(), file.lastModifiedTime()));
      }
    }
    return versions;
  }

  @Override
  public void terminate() {
    stop(0);
  }

  /** Stops the node as fast as possible, when its data is no longer needed. */
  void discard() {
    endpoint.disconnect();
    log.mute();
    stop(137);
  }

  private void stop(int status) {
    stopping = true;
    faults.end();
    starter.interrupt();
    await(starter);
    await(Thread.ofPlatform().daemon().name("stop").start(() -> log.execute(() -> close(status))));
  }

  private void await(Thread thread) {
    Uninterruptibles.joinUninterruptibly(thread, STOP_TIMEOUT);
    if (thread.isAlive()) {
      var blocked = new AssertionError("the node in " + files.path() + " does not stop");
      blocked.setStackTrace(thread.getStackTrace());
      throw blocked;
    }
  }

  private void close(int status) {
    if (exitCode.isPresent()) return;
    var created = node;
    if (created != null) created.close();
    endpoint.close();
    log.close();
    exitCode = OptionalInt.of(status);
  }
}
