package io.quorate.bench.peers;

import io.quorate.bench.measurement.BenchArguments;
import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.JitCompilers;
import io.quorate.bench.measurement.PairedBenchmark;
import io.quorate.server.config.ReplicationMode;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The command-line options of {@code bench/peers}.
 *
 * @param modes the replication modes to benchmark, in order
 * @param warmUp the warm-up time in seconds, applied to each store once for puts and once for gets
 * @param compilers the JIT compilers that the Quorate nodes use
 * @param json the output file for the results of all rounds, or null for none
 */
record PeerBenchOptions(
    List<ReplicationMode> modes,
    List<String> peers,
    List<BenchmarkCase> rows,
    int rounds,
    int seconds,
    int warmUp,
    JitCompilers compilers,
    @Nullable Path json) {
  private static final List<String> PEERS =
      List.of("etcd", "zookeeper", "redis", "postgresql", "rheakv");

  /** Parses the arguments. Throws {@link IllegalArgumentException} if they are invalid. */
  static PeerBenchOptions parse(List<String> arguments) {
    var modes = List.of(ReplicationMode.CONSENSUS);
    var peers = PEERS;
    var rows = BenchmarkCase.all();
    var rounds = 5;
    var seconds = 10;
    var warmUp = 45;
    var compilers = JitCompilers.FIRST;
    Path json = null;
    for (var i = 0; i < arguments.size(); i += 2) {
      var name = arguments.get(i);
      var value = i + 1 < arguments.size() ? arguments.get(i + 1) : "";
      switch (name) {
        case "--modes" ->
            modes = BenchArguments.list(value).stream().map(PeerBenchOptions::mode).toList();
        case "--peers" -> peers = peers(value);
        case "--rows" -> rows = BenchArguments.rows(value);
        case "--rounds" -> rounds = BenchArguments.rounds(value);
        case "--seconds" -> seconds = BenchArguments.seconds(value);
        case "--warm-up" -> warmUp = BenchArguments.warmUp(value);
        case "--compilers" -> compilers = compilers(value);
        case "--json" -> json = BenchArguments.json(value);
        default -> throw new IllegalArgumentException("unknown option: " + name);
      }
    }
    return new PeerBenchOptions(modes, peers, rows, rounds, seconds, warmUp, compilers, json);
  }

  /** Parses the arguments. Prints an error and exits with status 2 if they are invalid. */
  static PeerBenchOptions orExit(String[] arguments) {
    return BenchArguments.orExit("bench/peers", () -> parse(List.of(arguments)));
  }

  PairedBenchmark.Durations durations() {
    return new PairedBenchmark.Durations(rounds, seconds, warmUp);
  }

  private static ReplicationMode mode(String name) {
    var modes = List.of(ReplicationMode.values());
    return modes.stream()
        .filter(mode -> mode.configName().equals(name))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "unknown mode \"%s\"; expected one of %s"
                        .formatted(
                            name,
                            String.join(
                                ",", modes.stream().map(ReplicationMode::configName).toList()))));
  }

  private static JitCompilers compilers(String value) {
    return switch (value) {
      case "first" -> JitCompilers.FIRST;
      case "both" -> JitCompilers.BOTH;
      default ->
          throw new IllegalArgumentException(
              "--compilers must be first or both; got \"%s\"".formatted(value));
    };
  }

  private static List<String> peers(String value) {
    var names = BenchArguments.list(value);
    for (var name : names) {
      if (!PEERS.contains(name)) {
        throw new IllegalArgumentException(
            "unknown peer \"%s\"; expected one of %s".formatted(name, String.join(",", PEERS)));
      }
    }
    return names;
  }
}
