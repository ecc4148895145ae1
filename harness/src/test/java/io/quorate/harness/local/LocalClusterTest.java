package io.quorate.harness.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.harness.HarnessException;
import io.quorate.harness.os.PortAllocator;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests commands that manage the same local cluster at the same time. */
class LocalClusterTest {
  /** Makes a node's JVM exit immediately. */
  private static final Map<String, String> ENVIRONMENT =
      Map.of(NodeJvmOptions.OVERRIDE_VARIABLE, "-version");

  @TempDir private Path directory;

  private LocalCluster create() throws IOException {
    return LocalCluster.create(directory, 2, 0, PortAllocator.blocks(2), Map.of(), ENVIRONMENT);
  }

  private LocalCluster open() throws IOException {
    return LocalCluster.open(directory, ENVIRONMENT);
  }

  @Test
  void concurrentStartsRecordEveryPid() throws Exception {
    var starts = new ArrayList<Callable<Boolean>>();
    for (var node : create().nodes()) {
      var command = open();
      starts.add(() -> command.startIfStopped(node.name()));
    }
    try (var threads = Executors.newCachedThreadPool()) {
      for (var started : threads.invokeAll(starts)) assertTrue(started.get());
      var nodes = open().nodes();
      assertTrue(nodes.stream().allMatch(node -> node.pid() != 0), nodes::toString);
    } finally {
      open().stop(open().nodes(), Duration.ZERO);
    }
  }

  @Test
  void aNodeThatAnotherCommandStartedIsNeitherForgottenNorWiped() throws Exception {
    var stale = create();
    var process = new ProcessBuilder("sleep", "60").start();
    try {
      var startedMs = process.info().startInstant().orElseThrow().toEpochMilli();
      stale.file().with(stale.node("n2").running(process.pid(), startedMs)).save();
      stale.stop(List.of(stale.node("n1")), Duration.ZERO);
      assertEquals(process.pid(), open().node("n2").pid());
      assertFalse(stale.startIfStopped("n2"));
      assertThrows(HarnessException.class, stale::wipe);
    } finally {
      process.destroyForcibly();
    }
  }

  @Test
  void doesNotWipeALockedDataDirectory() throws Exception {
    var cluster = create();
    var data = Files.createDirectories(cluster.node("n2").data());
    var lock = Files.writeString(data.resolve("LOCK"), "4711");
    try (var channel = FileChannel.open(lock, StandardOpenOption.WRITE);
        var _ = channel.lock()) {
      var refusal = assertThrows(HarnessException.class, cluster::wipe);
      assertEquals(HarnessException.Kind.REFUSED, refusal.kind());
      assertTrue(refusal.getMessage().contains("pid 4711"), refusal::getMessage);
      assertThrows(HarnessException.class, () -> cluster.wipeData("n2"));
      assertTrue(Files.exists(lock) && Files.exists(cluster.node("n1").config()));
    }
    cluster.wipe();
    assertTrue(Files.notExists(directory));
  }
}
