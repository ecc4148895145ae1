package io.quorate.bench.micro;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Threads;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.BenchmarkParams;

/**
 * Measures the time per put in {@code Engine.apply}, which writes the key's record, the session's
 * result, the change log and the digest to RocksDB in one batch per entry. The {@code leader…}
 * benchmarks start from an entry object, and include building and validating its operations. The
 * {@code follower…} benchmarks start from bytes and include decoding.
 *
 * <p>RocksDB flushes and compacts on background threads, which slows the benchmark on machines with
 * few CPUs, as it does a server. Raft, the log, fsync and the delivery of results to callers are
 * not measured.
 */
@State(Scope.Benchmark)
@Threads(1)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 5)
@Measurement(iterations = 5, time = 5)
@Fork(2)
public class ApplyBench {
  /**
   * The number of records to retain in the change log (the stored history of recent writes). The
   * server's default is one million. With this smaller value, the change log is full from the start
   * and is trimmed constantly, as on a long-running node.
   */
  @Param("100000")
  public long changes;

  private final PutGenerator puts = new PutGenerator();
  private final PreloadedEngine engine = new PreloadedEngine(puts);
  private final EntryBatcher writer = new EntryBatcher(engine.sessionId());

  @Setup
  public void limitChanges() {
    var _ = engine.apply(new Command.Configure(changes, 0, 0, 0, 0, 0));
  }

  @TearDown
  public void close() {
    engine.close();
  }

  /** The benchmark's input: encoded Raft log entries, as a follower reads them from its log. */
  @State(Scope.Benchmark)
  public static class Log {
    private final PreEncodedEntries entries = new PreEncodedEntries();

    @Setup
    public void fill(ApplyBench bench, BenchmarkParams params) {
      entries.fill(bench.engine.sessionId(), params.getOpsPerInvocation(), new PutGenerator());
    }
  }

  @Benchmark
  @OperationsPerInvocation(1)
  public List<AppliedCommand> leader1() {
    return apply(writer.next(1, puts::next));
  }

  @Benchmark
  @OperationsPerInvocation(75)
  public List<AppliedCommand> leader75() {
    return apply(writer.next(75, puts::next));
  }

  @Benchmark
  @OperationsPerInvocation(256)
  public List<AppliedCommand> leader256() {
    return apply(writer.next(256, puts::next));
  }

  @Benchmark
  @OperationsPerInvocation(1)
  public List<AppliedCommand> follower1(Log log) {
    return apply(EntryCodec.decode(log.entries.next()));
  }

  @Benchmark
  @OperationsPerInvocation(75)
  public List<AppliedCommand> follower75(Log log) {
    return apply(EntryCodec.decode(log.entries.next()));
  }

  @Benchmark
  @OperationsPerInvocation(256)
  public List<AppliedCommand> follower256(Log log) {
    return apply(EntryCodec.decode(log.entries.next()));
  }

  private List<AppliedCommand> apply(Entry entry) {
    var applied = engine.apply(entry);
    if (!applied.getLast().result().hasPut()) {
      throw new IllegalStateException("unexpected result of a put: " + applied.getLast());
    }
    return applied;
  }
}
