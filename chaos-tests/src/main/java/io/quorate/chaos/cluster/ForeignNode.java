package io.quorate.chaos.cluster;

import java.nio.file.Path;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/** A node in this JVM that a test has launched; see {@link ClusterNode#startWith}. */
final class ForeignNode implements RunningNode {
  private final InProcessLog log;
  private final AutoCloseable node;
  private volatile OptionalInt exitCode = OptionalInt.empty();

  ForeignNode(Path logFile, Callable<AutoCloseable> launcher)
      throws ExecutionException, InterruptedException {
    log = new InProcessLog(logFile);
    var launch = new FutureTask<>(launcher);
    log.execute(launch);
    if (launch.state() != Future.State.SUCCESS) log.close();
    node = launch.get();
  }

  @Override
  public OptionalInt exitCode() {
    return exitCode;
  }

  @Override
  public void kill() {
    log.mute();
    terminate();
  }

  @Override
  public void terminate() {
    if (exitCode.isPresent()) return;
    exitCode = OptionalInt.of(0);
    try (log) {
      node.close();
    } catch (Exception e) {
      throw new IllegalStateException("the node does not stop", e);
    }
  }
}
