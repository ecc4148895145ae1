package io.quorate.bench.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.KeySet;
import io.quorate.harness.load.KeyDistribution;
import io.quorate.server.config.ReplicationMode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the option parsing of {@code bench/peers}, which must reject invalid arguments before a
 * long run starts.
 */
class PeerBenchOptionsTest {
  @Test
  void defaultsToAllPeersAndRows() {
    var options = PeerBenchOptions.parse(List.of());
    assertEquals(List.of("etcd", "redis", "postgresql"), options.peers());
    assertEquals(List.of(ReplicationMode.CONSENSUS), options.modes());
    assertEquals(BenchmarkCase.all(), options.rows());
    assertEquals(5, options.rounds());
    assertEquals(10, options.seconds());
    assertEquals(90, options.warmUp());
    assertEquals(List.of(100_000), options.keyCounts());
    assertEquals(List.of(KeySet.DEFAULT), options.keySets(100_000));
    assertEquals(0, options.failovers());
    assertNull(options.json());
  }

  @Test
  void parsesCommaSeparatedLists(@TempDir Path directory) {
    var file = directory.resolve("out.json");
    var options =
        PeerBenchOptions.parse(
            List.of(
                "--peers",
                "redis, etcd,redis",
                "--modes",
                "async,semi-sync",
                "--rows",
                "get-lease-1,put-256-connections",
                "--warm-up",
                "0",
                "--distribution",
                "zipfian,uniform",
                "--json",
                file.toString()));
    assertEquals(List.of("redis", "etcd"), options.peers());
    assertEquals(List.of(ReplicationMode.ASYNC, ReplicationMode.SEMI_SYNC), options.modes());
    assertEquals(
        List.of(BenchmarkCase.GET_LEASE_1, BenchmarkCase.PUT_256_CONNECTIONS), options.rows());
    assertEquals(0, options.warmUp());
    assertEquals(
        List.of(KeyDistribution.ZIPFIAN, KeyDistribution.UNIFORM), options.distributions());
    assertEquals(file, options.json());
  }

  @Test
  void sortsKeyCountsSoThatEachExtendsThePreviousOne() {
    var options = PeerBenchOptions.parse(List.of("--peers", "etcd", "--keys", "1000,20,300"));
    assertEquals(List.of(20, 300, 1_000), options.keyCounts());
  }

  @Test
  void acceptsAnotherBuildAsTheOnlyStore() {
    assertTrue(PeerBenchOptions.parse(List.of("--peers", "commit=HEAD~3")).comparesBuilds());
    assertTrue(PeerBenchOptions.parse(List.of("--peers", "tls")).comparesBuilds());
    assertFalse(PeerBenchOptions.parse(List.of("--peers", "etcd")).comparesBuilds());
    assertRejected("unknown peer \"commit=\"", "--peers", "commit=");
    assertRejected("commit=COMMIT or tls must be the only store", "--peers", "etcd,commit=HEAD");
  }

  @Test
  void rejectsInvalidArguments() {
    assertRejected("unknown option: --foo", "--foo", "1");
    assertRejected("unknown peer \"mysql\"; expected one of etcd,", "--peers", "mysql");
    assertRejected("unknown mode \"raft\"; expected one of consensus,async,", "--modes", "raft");
    assertRejected("unknown row \"put-7\"; expected one of put-256,", "--rows", "put-7");
    assertRejected(
        "expected a comma-separated list without empty items; got \"etcd,\"", "--peers", "etcd,");
    assertRejected("--rounds must be between 1 and 1,000; got \"0\"", "--rounds", "0");
    assertRejected("--seconds must be between 1 and 3,600; got \"\"", "--seconds");
    assertRejected("--warm-up must be between 0 and 3,600; got \"long\"", "--warm-up", "long");
    assertRejected("--distribution must be uniform or zipfian; got", "--distribution", "normal");
    assertRejected("--keys must be between 1 and 100,000,000; got \"0\"", "--keys", "10,0");
    assertRejected("several --keys require a single store", "--keys", "10,20");
    for (var option : List.of("--failovers", "--first-seconds", "--idle")) {
      assertRejected("--failovers, --first-seconds and --idle require --peers etcd", option, "1");
    }
    assertRejected(
        "--json must be a file in an existing directory; got", "--json", "/nowhere/out.json");
  }

  private static void assertRejected(String expected, String... arguments) {
    var failure =
        assertThrows(
            IllegalArgumentException.class, () -> PeerBenchOptions.parse(List.of(arguments)));
    var message = String.valueOf(failure.getMessage());
    assertTrue(message.startsWith(expected), message);
  }
}
