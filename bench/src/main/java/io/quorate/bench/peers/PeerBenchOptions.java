package io.quorate.bench.peers;

import io.quorate.bench.measurement.BenchArguments;
import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.KeySet;
import io.quorate.bench.measurement.WarmUp;
import io.quorate.harness.load.KeyDistribution;
import io.quorate.server.config.ReplicationMode;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The command-line options of {@code bench/peers}.
 *
 * @param modes the replication modes to benchmark, in order
 * @param warmUp the minimum warm-up time in seconds, for each row and key count
 * @param firstWarmUp the same for the first row on a Quorate cluster, if it is longer
 * @param keyCounts the numbers of keys, in ascending order
 * @param failovers how often each leader is killed at each key count
 * @param firstSeconds how long {@code put-256} runs as soon as a new cluster is writable
 * @param idleSeconds how long the stores are left idle after the rows of each key count
 * @param json the output file for the results of all rounds, or null for none
 */
record PeerBenchOptions(
    List<ReplicationMode> modes,
    List<String> peers,
    List<BenchmarkCase> rows,
    int rounds,
    int seconds,
    int warmUp,
    int firstWarmUp,
    List<Integer> keyCounts,
    List<KeyDistribution> distributions,
    int failovers,
    int firstSeconds,
    int idleSeconds,
    @Nullable Path json) {
  private static final List<String> PEERS = List.of("etcd", "redis", "postgresql");

  /** The peer that is this tree with TLS and access control. */
  static final String TLS = "tls";

  /** The peer that is etcd, with jetcd as the client of both stores. */
  static final String JETCD = "jetcd";

  /** The prefix of a peer that is another commit or a built source tree. */
  private static final String COMMIT = "commit=";

  /** Parses the arguments. Throws {@link IllegalArgumentException} if they are invalid. */
  static PeerBenchOptions parse(List<String> arguments) {
    var modes = List.of(ReplicationMode.CONSENSUS);
    var peers = PEERS;
    var rows = BenchmarkCase.all();
    var rounds = 5;
    var seconds = 10;
    var warmUp = WarmUp.DEFAULT_SECONDS;
    var firstWarmUp = 0;
    var keyCounts = List.of(KeySet.DEFAULT.count());
    var distributions = List.of(KeySet.DEFAULT.distribution());
    var failovers = 0;
    var firstSeconds = 0;
    var idleSeconds = 0;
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
        case "--first-warm-up" -> firstWarmUp = BenchArguments.number(name, value, 0, 3_600);
        case "--keys" -> keyCounts = BenchArguments.keyCounts(value);
        case "--distribution" ->
            distributions =
                BenchArguments.list(value).stream().map(PeerBenchOptions::distribution).toList();
        case "--failovers" -> failovers = BenchArguments.number(name, value, 0, 100);
        case "--first-seconds" -> firstSeconds = BenchArguments.number(name, value, 0, 3_600);
        case "--idle" -> idleSeconds = BenchArguments.number(name, value, 0, 3_600);
        case "--json" -> json = BenchArguments.json(value);
        default -> throw new IllegalArgumentException("unknown option: " + name);
      }
    }
    // One Quorate cluster serves all comparisons, and its key set can only grow.
    if (keyCounts.size() > 1 && peers.size() > 1) {
      throw new IllegalArgumentException("several --keys require a single store in --peers");
    }
    if (peers.size() > 1 && peers.stream().anyMatch(PeerBenchOptions::isBuild)) {
      throw new IllegalArgumentException("commit=COMMIT or tls must be the only store in --peers");
    }
    if (peers.size() > 1 && peers.contains(JETCD)) {
      throw new IllegalArgumentException("jetcd must be the only store in --peers");
    }
    if (failovers + firstSeconds + idleSeconds > 0
        && !peers.contains(JETCD)
        && !peers.equals(List.of("etcd"))) {
      throw new IllegalArgumentException(
          "--failovers, --first-seconds and --idle require --peers etcd or jetcd");
    }
    return new PeerBenchOptions(
        modes,
        peers,
        rows,
        rounds,
        seconds,
        warmUp,
        firstWarmUp,
        keyCounts,
        distributions,
        failovers,
        firstSeconds,
        idleSeconds,
        json);
  }

  /** Parses the arguments. Prints an error and exits with status 2 if they are invalid. */
  static PeerBenchOptions orExit(String[] arguments) {
    return BenchArguments.orExit("bench/peers", () -> parse(List.of(arguments)));
  }

  /** Returns the key sets with the given count, one for each distribution. */
  List<KeySet> keySets(int count) {
    return distributions.stream().map(distribution -> new KeySet(count, distribution)).toList();
  }

  /** Returns whether Quorate is compared with another build of itself. */
  boolean comparesBuilds() {
    return isBuild(peers.getFirst());
  }

  private static boolean isBuild(String peer) {
    return peer.equals(TLS) || (peer.startsWith(COMMIT) && !peer.equals(COMMIT));
  }

  private static ReplicationMode mode(String name) {
    var modes = List.of(ReplicationMode.values());
    return modes.stream()
        .filter(mode -> mode.configName().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "unknown mode \"%s\"; expected one of %s"
                    .formatted(
                        name,
                        String.join(
                            ",", modes.stream().map(ReplicationMode::configName).toList()))));
  }

  private static KeyDistribution distribution(String name) {
    for (var distribution : KeyDistribution.values()) {
      if (distribution.toString().equals(name)) return distribution;
    }
    throw new IllegalArgumentException(
        "--distribution must be uniform or zipfian; got \"%s\"".formatted(name));
  }

  private static List<String> peers(String value) {
    var names = BenchArguments.list(value);
    for (var name : names) {
      if (!PEERS.contains(name) && !name.equals(JETCD) && !isBuild(name)) {
        throw new IllegalArgumentException(
            "unknown peer \"%s\"; expected one of %s,jetcd,tls,commit=COMMIT"
                .formatted(name, String.join(",", PEERS)));
      }
    }
    return names;
  }
}
