package io.quorate.harness.fault;

import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.harness.fault.NoisyNeighbor.Load;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs a {@link NoisyNeighbor} with all of its loads next to a {@link QuietNeighbor}. */
public final class NoisyNeighborFault implements Fault {
  private static final int RECORDS = 20_000;
  private static final int CALLERS_PER_LOAD = 16;

  /** Limits the data that the drill writes to 128 MB. */
  private static final int PUTS_PER_CALLER = 8;

  private record Clients(QuorateClient noisy, QuorateClient quiet, NoisyNeighbor load) {}

  private final String leader;
  private final Supplier<QuorateClientBuilder> builders;
  private final Consumer<String> progress;
  private final String name = "quorate-drill-" + UUID.randomUUID();
  private final List<String> violations = new ArrayList<>();
  private @Nullable Clients clients;
  private @Nullable QuietNeighbor holder;
  private long term;

  /** Creates the fault, which a report attributes to the leader. */
  public NoisyNeighborFault(
      String leader, Supplier<QuorateClientBuilder> builders, Consumer<String> progress) {
    this.leader = leader;
    this.builders = builders;
    this.progress = progress;
  }

  @Override
  public String node() {
    return leader;
  }

  @Override
  public void prepare() {
    var noisy = builders.get().clientName("quorate-drill-noisy").build();
    var quiet = builders.get().clientName("quorate-drill-quiet").build();
    var load = new NoisyNeighbor(noisy, name);
    clients = new Clients(noisy, quiet, load);
    progress.accept("writing %,d documents and keys to %s".formatted(RECORDS, name));
    load.createData(RECORDS);
    holder = new QuietNeighbor(quiet, name + "/");
    term = quiet.topology().term();
  }

  @Override
  public void inject() {
    for (var load : Load.values()) {
      Objects.requireNonNull(clients)
          .load
          .start(
              load, CALLERS_PER_LOAD, load == Load.LARGE_PUTS ? PUTS_PER_CALLER : Long.MAX_VALUE);
    }
  }

  @Override
  public void undo() {
    var open = clients;
    if (open == null) return;
    open.load.stop();
    if (holder != null) report(holder.stop(), open);
    holder = null;
    open.load.deleteData();
    open.noisy.close();
    open.quiet.close();
  }

  private void report(QuietNeighbor.Result result, Clients open) {
    progress.accept(
        "noisy client: %,d requests completed, %,d failed"
            .formatted(open.load.completed(), open.load.failed()));
    result
        .micros()
        .forEach((kind, micros) ->
            progress.accept(
                "quiet client: %s p50 %,d ms, max %,d ms"
                    .formatted(
                        kind,
                        micros.getValueAtPercentile(50) / 1000,
                        micros.getMaxValue() / 1000)));
    if (!result.errors().isEmpty()) {
      violations.add(
          "the quiet client had %d errors, the first of which was: %s"
              .formatted(result.errors().size(), result.errors().getFirst()));
    }
    if (open.quiet.topology().term() != term)
      violations.add("there was an election during the load");
  }

  @Override
  public List<String> violations() {
    return violations;
  }

  @Override
  public boolean stopsNode() {
    return false;
  }

  @Override
  public boolean endsLeadership() {
    return false;
  }

  @Override
  public Duration linger() {
    return Duration.ofSeconds(12);
  }
}
