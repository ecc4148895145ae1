package io.quorate.bench.peers;

import static io.quorate.server.config.ReplicationMode.ASYNC;
import static io.quorate.server.config.ReplicationMode.CONSENSUS;
import static io.quorate.server.config.ReplicationMode.SEMI_SYNC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.BenchmarkRoundResult;
import io.quorate.bench.peers.StoreComparisonResult.Compared;
import io.quorate.bench.peers.StoreComparisonResult.Failed;
import io.quorate.bench.peers.StoreComparisonResult.NotOffered;
import io.quorate.server.config.ReplicationMode;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that the result table shows medians and reports every failure. */
class ComparisonTextReportTest {
  private static final StoreComparisonResult COMPARED = compared(0);

  @Test
  void computesTheRatioFromTheMedians() {
    var line = line(COMPARED);
    assertTrue(line.contains("200 [100 to 300]"), line);
    assertTrue(line.contains("105 [90 to 120]"), line);
    assertTrue(line.contains("1.90x"), line);
    assertTrue(line.contains("2.00 / 2.00"), line);
  }

  @Test
  void marksAndExplainsMissingResults() {
    var text =
        ComparisonTextReport.of(
            List.of(
                COMPARED,
                new NotOffered("redis", CONSENSUS, BenchmarkCase.GET_FOLLOWER_256),
                new Failed("postgresql", CONSENSUS, BenchmarkCase.PUT_256, "it is not there")));
    assertTrue(text.contains("not offered"), text);
    assertTrue(text.contains("FAILED"), text);
    assertTrue(text.contains("SKIPPED: postgresql (consensus): it is not there\n"), text);
    assertTrue(text.contains("etcd: Put [put-256]\n"), text);
  }

  @Test
  void reportsElections() {
    assertTrue(ComparisonTextReport.of(List.of(COMPARED)).contains("had no election"));
    var text = ComparisonTextReport.of(List.of(COMPARED, compared(2)));
    assertTrue(text.contains("QUORATE ELECTIONS in put-256 with etcd (consensus): 2.\n"), text);
  }

  @Test
  void modesAreComparedByTheirMedians() {
    assertFalse(ComparisonTextReport.of(List.of(COMPARED)).contains("Quorate's P50"));
    var text =
        ComparisonTextReport.of(
            List.of(compared(SEMI_SYNC, 1_500), compared(ASYNC, 1_000), compared(ASYNC, 1_000)));
    assertTrue(
        text.contains(
            "Quorate's P50 in put-256: async 1.00 ms (1.00x), semi-sync 1.50 ms (1.50x)."),
        text);
  }

  @Test
  void theJsonHasAllRounds() {
    var fields = COMPARED.json().asMap();
    assertEquals("compared", fields.get("outcome"));
    assertEquals(4, assertInstanceOf(List.class, fields.get("peer_rounds")).size());
  }

  private static StoreComparisonResult compared(long elections) {
    return new Compared(
        "etcd",
        CONSENSUS,
        BenchmarkCase.PUT_256,
        "Put",
        rounds(300, 100, 200),
        rounds(90, 110, 100, 120),
        elections);
  }

  private static StoreComparisonResult compared(ReplicationMode mode, double p50) {
    var rounds = List.of(new BenchmarkRoundResult(1, 10, 100, p50, 2_000, 0, 30, 15, 0, 0.1));
    return new Compared("redis", mode, BenchmarkCase.PUT_256, "SET", rounds, rounds, 0);
  }

  private static String line(StoreComparisonResult result) {
    return ComparisonTextReport.of(List.of(result)).lines().skip(1).findFirst().orElseThrow();
  }

  private static List<BenchmarkRoundResult> rounds(double... rates) {
    return IntStream.range(0, rates.length)
        .mapToObj(
            i -> new BenchmarkRoundResult(i + 1, 10, rates[i], 1_000, 2_000, 0, 30, 15, 0, 0.1))
        .toList();
  }
}
