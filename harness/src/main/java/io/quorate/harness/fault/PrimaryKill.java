package io.quorate.harness.fault;

import io.quorate.client.Replication;
import io.quorate.harness.local.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The primary's process ends at once (SIGKILL), and a replica is promoted; undone by starting it
 * again: it writes down what only it had, and follows.
 */
public final class PrimaryKill implements Fault {
  /** In which the replicas have just begun to follow the new primary. */
  private static final Duration PAUSE = Duration.ofSeconds(3);

  private final String node;
  private final int times;
  private final Optional<String> refusal;
  private final LocalCluster cluster;
  private final Replication replication;
  private final List<Kill> killed = new ArrayList<>();
  private OptionalLong promotedNanos = OptionalLong.empty();

  /**
   * @param times 2: the one that was promoted dies, too, three seconds later
   * @param refusal see {@link Fault#refusal}
   */
  public PrimaryKill(
      String node,
      int times,
      Optional<String> refusal,
      LocalCluster cluster,
      Replication replication) {
    this.node = node;
    this.times = times;
    this.refusal = refusal;
    this.cluster = cluster;
    this.replication = replication.withTimeout(Kill.START);
  }

  @Override
  public String node() {
    return node;
  }

  @Override
  public Optional<String> refusal() {
    return refusal;
  }

  /** The cluster stands still until the promotion, which is a part of it. */
  @Override
  public boolean stopsNode() {
    return false;
  }

  @Override
  public void strike() throws IOException, InterruptedException {
    var primary = node;
    for (var time = 1; time <= times; time++) {
      if (time > 1) Thread.sleep(PAUSE);
      var kill = new Kill(primary, cluster);
      killed.add(kill);
      kill.strike();
      if (time == 1) promotedNanos = OptionalLong.of(System.nanoTime());
      primary = replication.promote("", true).to();
    }
  }

  @Override
  public OptionalLong promotedNanos() {
    return promotedNanos;
  }

  @Override
  public void undo() throws IOException, InterruptedException {
    for (var kill : killed) kill.undo();
  }
}
