package io.quorate.server.metrics;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Meter;
import io.quorate.command.Entry;
import io.quorate.command.TermIndex;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.BackupStatus;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ReplicaStatus;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.proto.v1.UnreplicatedWrites;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WriteApi;
import io.quorate.server.metrics.Metrics.LeaderChangeCounter;
import io.quorate.server.raft.CommittedEntry;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Role;
import io.quorate.server.storage.state.StateAccess;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class MetricsTest {
  private static final String TAGS = "{cluster=\"shop\",node=\"n1\"}";
  private static final RequestContext CONTEXT = RequestContext.internal(Duration.ofMinutes(1));
  private final Metrics metrics = new Metrics("shop", "n1", "id-1", ProcessResources.unshared());

  @AfterEach
  void close() {
    metrics.close();
  }

  @Test
  void raftGaugesAreReadOnEachScrape() {
    FakeRaft raft = new FakeRaft();
    metrics.raft(raft, raft);
    String leader = "quorate_raft_leader{cluster=\"shop\",node=\"n1\",node_id=\"n1\"}";
    assertSample("quorate_raft_term" + TAGS, "3.0");
    assertSample(leader, "1.0");
    assertSample("quorate_raft_commit_index" + TAGS, "12.0");
    assertSample("quorate_applied_index" + TAGS, "11.0");
    assertSample("quorate_durable_index" + TAGS, "7.0");
    raft.leadership = new Leadership(Role.FOLLOWER, 4, "id-2", false);
    assertSample("quorate_raft_term" + TAGS, "4.0");
    assertSample(leader, "0.0");
  }

  @Test
  void theLeaderReportsLagPerPeer() {
    var n2 =
        ReplicaStatus.newBuilder()
            .setId("n2")
            .setReplicaState("lagging")
            .setLagMs(500)
            .setLagEntries(10)
            .setLagOperations(30)
            .setLagBytes(2048)
            .setCatchUpMs(1_500);
    var n3 =
        ReplicaStatus.newBuilder()
            .setId("n3")
            .setReplicaState("disconnected")
            .setLagMs(-1)
            .setLagEntries(7)
            .setCatchUpMs(-1);
    AtomicReference<List<ReplicaStatus>> replicas =
        new AtomicReference<>(List.of(n2.build(), n3.build()));
    metrics.replication().replicas(replicas::get, () -> 99, () -> 4096, () -> 0);
    Map.of(
            "lag_ms",
            "500.0",
            "lag_operations",
            "30.0",
            "catch_up_seconds",
            "1.5",
            "connected",
            "1.0")
        .forEach((name, value) ->
            assertSample(
                "quorate_replication_" + name + "{cluster=\"shop\",node=\"n1\",peer=\"n2\"}",
                value));
    assertSample("quorate_replication_connected{cluster=\"shop\",node=\"n1\",peer=\"n3\"}", "0.0");
    assertSample("quorate_replication_sent_bytes_total" + TAGS, "4096.0");
    assertSample(
        "quorate_replication_lag_seconds{cluster=\"shop\",node=\"n1\",peer=\"n2\"}", "0.5");
    assertSample(
        "quorate_replication_lag_entries{cluster=\"shop\",node=\"n1\",peer=\"n2\"}", "10.0");
    assertSample(
        "quorate_replication_lag_bytes{cluster=\"shop\",node=\"n1\",peer=\"n2\"}", "2048.0");
    assertSample("quorate_replication_operations_total" + TAGS, "99.0");
    String text = metrics.scrape();
    assertTrue(text.contains("lag_entries{cluster=\"shop\",node=\"n1\",peer=\"n3\"} 7.0"), text);
    assertFalse(text.contains("lag_seconds{cluster=\"shop\",node=\"n1\",peer=\"n3\"}"), text);
    assertFalse(text.contains("lag_bytes{cluster=\"shop\",node=\"n1\",peer=\"n3\"}"), text);
    replicas.set(List.of());
    assertFalse(
        metrics.scrape().contains("peer=\"n2\""),
        "the lag of a peer that is no longer tracked must be removed");
  }

  @Test
  void concurrentScrapesReportEachPeerOnce() throws Exception {
    var replica = ReplicaStatus.newBuilder().setId("n2").setReplicaState("connected").build();
    metrics.replication().replicas(() -> List.of(replica), () -> 0, () -> 0, () -> 0);
    Callable<Long> scrape =
        () ->
            metrics
                .scrape()
                .lines()
                .filter(line -> line.startsWith("quorate_replication_connected{"))
                .count();
    try (var scrapers = Executors.newFixedThreadPool(8)) {
      for (var series : scrapers.invokeAll(Collections.nCopies(200, scrape))) {
        assertEquals(1, series.get());
      }
    }
  }

  @Test
  void anUnknownNumberOfUnreplicatedWritesIsNotReportedAsZero() {
    var writes = new AtomicReference<>(Optional.<UnreplicatedWrites>empty());
    metrics.replication().unreplicatedWrites(writes::get);
    assertSample("quorate_unreplicated_operations" + TAGS, "0.0");
    writes.set(Optional.of(UnreplicatedWrites.newBuilder().setAgeMs(-1).build()));
    assertSample("quorate_unreplicated_operations" + TAGS, "NaN");
    writes.set(Optional.of(UnreplicatedWrites.newBuilder().setOperations(3).build()));
    assertSample("quorate_unreplicated_operations" + TAGS, "3.0");
  }

  @Test
  void writesAreTimedByOutcome() {
    WriteApi writes =
        metrics.metered(
            (WriteApi)
                (requests, call, replyExecutor) ->
                    List.of(
                        CompletableFuture.completedFuture(WriteReply.getDefaultInstance()),
                        CompletableFuture.failedFuture(RequestException.overloaded(20, "full")),
                        CompletableFuture.failedFuture(RequestException.unavailable("soon")),
                        CompletableFuture.failedFuture(new IllegalStateException())));
    WriteRequest put =
        WriteRequest.newBuilder()
            .setOperation(Operation.newBuilder().setPut(Put.getDefaultInstance()))
            .build();
    var _ = writes.writeAll(Collections.nCopies(4, put), CONTEXT, Runnable::run);
    for (String outcome : List.of("ok", "overloaded", "unavailable", "internal")) {
      assertSample(
          "quorate_write_seconds_count{cluster=\"shop\",node=\"n1\",operation=\"put\",outcome=\""
              + outcome
              + "\"}",
          "1");
    }
  }

  @Test
  void readsAreTimedByConsistencyAndPassThrough() {
    ReadReply reply =
        ReadReply.newBuilder()
            .setGet(io.quorate.proto.v1.GetResult.newBuilder().setFound(true))
            .build();
    ReadApi reads =
        metrics.metered(
            (ReadApi)
                (request, _) ->
                    request.hasScan()
                        ? CompletableFuture.failedFuture(RequestException.unavailable("no"))
                        : CompletableFuture.completedFuture(reply));
    ReadRequest eventual =
        ReadRequest.newBuilder()
            .setGet(Get.getDefaultInstance())
            .setOptions(ReadOptions.newBuilder().setConsistency(Consistency.EVENTUAL))
            .build();
    assertSame(reply, reads.read(eventual, CONTEXT).join());
    var _ =
        reads.read(
            ReadRequest.newBuilder().setScan(ScanRequest.getDefaultInstance()).build(), CONTEXT);
    assertSample(
        "quorate_read_seconds_count{cluster=\"shop\",consistency=\"eventual\",node=\"n1\",operation=\"get\",outcome=\"ok\"}",
        "1");
    assertSample(
        "quorate_read_seconds_count{cluster=\"shop\",consistency=\"linearizable\",node=\"n1\",operation=\"scan\",outcome=\"unavailable\"}",
        "1");
  }

  /**
   * Micrometer keeps only weak references to the objects that its meters read. If such an object is
   * garbage collected, the counter freezes or the gauge becomes NaN.
   */
  @Test
  void meterSourcesSurviveGarbageCollection() {
    FakeRaft raft = new FakeRaft();
    AtomicInteger value = new AtomicInteger(50);
    metrics.raft(raft, raft);
    metrics.replication().replicas(List::of, () -> value.get(), () -> 0, () -> 0);
    metrics.proposals(() -> value.get(), () -> true);
    metrics.cursors(() -> value.get());
    metrics.openViews(() -> value.get());
    metrics.replication().snapshots(() -> value.get(), () -> value.get(), () -> value.get());
    Map<String, Double> before = values();
    WeakReference<Object> garbage = new WeakReference<>(new Object());
    await()
        .until(() -> {
          System.gc();
          return garbage.get() == null;
        });
    assertEquals(before, values());
    value.set(70);
    assertEquals(
        before.values().stream().filter(it -> it == 50).count(),
        values().values().stream().filter(it -> it == 70).count());
  }

  private Map<String, Double> values() {
    var values = new TreeMap<String, Double>();
    for (Meter meter : metrics.registry().getMeters()) {
      if (meter.getId().getName().startsWith("quorate.memory.")) {
        // These values change with the whole process. A gauge that has lost its source is NaN.
        meter.measure().forEach(it -> assertFalse(Double.isNaN(it.getValue()), meter::toString));
      } else if (meter.getId().getName().startsWith("quorate.")) {
        meter
            .measure()
            .forEach(it -> values.put(meter.getId() + " " + it.getStatistic(), it.getValue()));
      }
    }
    return values;
  }

  @Test
  void requestsAreCountedFromZero() {
    String overloaded =
        "quorate_requests_total{cluster=\"shop\",node=\"n1\",outcome=\"overloaded\",type=\"write\"}";
    WriteApi writes =
        metrics.metered(
            (WriteApi)
                (_, _, _) ->
                    List.of(
                        CompletableFuture.failedFuture(RequestException.overloaded(20, "full"))));
    assertSample(overloaded, "0.0");
    assertSample(
        "quorate_write_seconds_count{cluster=\"shop\",node=\"n1\",operation=\"put\",outcome=\"ok\"}",
        "0");

    for (var operation :
        List.of(
            Operation.newBuilder().setPut(Put.getDefaultInstance()),
            Operation.newBuilder().setDelete(Delete.getDefaultInstance()))) {
      var request = WriteRequest.newBuilder().setOperation(operation).build();
      var _ = writes.writeAll(List.of(request), CONTEXT, Runnable::run);
    }
    assertSample(overloaded, "2.0");
  }

  @Test
  void leaderChangesExcludeTheFirstLeaderAndFailedElections() {
    var changes = new LeaderChangeCounter();
    changes.observe(new Leadership(Role.FOLLOWER, 3, "", false));
    changes.observe(new Leadership(Role.FOLLOWER, 3, "id-2", false));
    changes.observe(new Leadership(Role.CANDIDATE, 4, "", false));
    assertEquals(0, changes.getAsLong());

    changes.observe(new Leadership(Role.LEADER, 5, "id-1", false));
    changes.observe(new Leadership(Role.LEADER, 5, "id-1", true));
    assertEquals(1, changes.getAsLong());
  }

  @Test
  void theBackupAgeIsInfiniteUntilABackupIsKnown() {
    var status = BackupStatus.newBuilder().setIntervalMs(60_000).setFailures(2);
    metrics.backups().schedule(() -> Optional.of(status.build()));
    assertSample("quorate_backup_age_seconds" + TAGS, "+Inf");
    status.setAgeMs(1_500);
    assertSample("quorate_backup_age_seconds" + TAGS, "1.5");
    assertSample("quorate_backup_interval_seconds" + TAGS, "60.0");
    assertSample("quorate_backup_failures_total" + TAGS, "2.0");
    assertSample("quorate_backup_refused" + TAGS, "0.0");
    status.setRefusal("belongs to another cluster");
    assertSample("quorate_backup_refused" + TAGS, "1.0");
  }

  @Test
  void exportsProposalSnapshotTransferAndJvmMetrics() {
    metrics.proposals(() -> 17, () -> true);
    metrics.entryProposed(100, 5000);
    metrics.cursors(() -> 3);
    metrics.openViews(() -> 4);
    metrics.replication().snapshots(() -> 1024, () -> 2048, () -> 1);
    assertSample("quorate_proposal_queue_operations" + TAGS, "17.0");
    assertSample("quorate_proposal_entry_operations_sum" + TAGS, "100.0");
    assertSample("quorate_proposal_entry_size_bytes_sum" + TAGS, "5000.0");
    assertSample("quorate_cursors_open" + TAGS, "3.0");
    assertSample("quorate_state_views" + TAGS, "4.0");
    assertSample("quorate_snapshot_sent_bytes_total" + TAGS, "1024.0");
    assertSample("quorate_snapshot_received_bytes_total" + TAGS, "2048.0");
    assertSample("quorate_snapshot_installed_total" + TAGS, "1.0");
    assertTrue(metrics.scrape().contains("jvm_memory_used_bytes"), "JVM metrics are missing");
    assertTrue(
        metrics.scrape().contains("process_files_open_files"), "process metrics are missing");
  }

  @Test
  void exportsRatisMetricsOnlyForThisNode() {
    String member = "id-1@group-A";
    Counter.builder("quorate.ratis.test")
        .tag(Metrics.RATIS_MEMBER, member)
        .register(Metrics.ofMember(member).orElseThrow())
        .increment();
    assertTrue(metrics.scrape().contains("ratis_member=\"" + member + "\""), metrics.scrape());
    assertTrue(Metrics.ofMember("id-2@group-A").isEmpty());
  }

  private void assertSample(String name, String value) {
    String text = metrics.scrape();
    String line = text.lines().filter(it -> it.startsWith(name + " ")).findFirst().orElse("");
    assertEquals(
        name + " " + value,
        line,
        () -> "in\n" + text.lines().filter(it -> it.startsWith("quorate")).toList());
  }

  /** A fake Raft layer that implements only the methods that the metric gauges call. */
  private static final class FakeRaft implements Consensus, StateAccess {
    volatile Leadership leadership = new Leadership(Role.LEADER, 3, "id-1", true);

    @Override
    public String self() {
      return "id-1";
    }

    @Override
    public GroupSpec origin() {
      return new GroupSpec("group", 1, List.of());
    }

    @Override
    public Leadership leadership() {
      return leadership;
    }

    @Override
    public boolean isBecomingLeader() {
      return false;
    }

    @Override
    public Membership membership() {
      return new Membership(Set.of("id-1", "id-2", "id-3"), Set.of(), Set.of(), List.of());
    }

    @Override
    public long configurationIndex() {
      return 0;
    }

    @Override
    public long commitIndex() {
      return 12;
    }

    @Override
    public TermIndex applied() {
      return new TermIndex(3, 11);
    }

    @Override
    public TermIndex durable() {
      return new TermIndex(3, 7);
    }

    @Override
    public Duration minElectionTimeout() {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<CommittedEntry> propose(Entry entry) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void onLeadershipChange(Runnable listener) {
      throw new UnsupportedOperationException();
    }

    @Override
    public StateView cachedView() {
      return view();
    }

    @Override
    public StateView view() {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Void> awaitApplied(long index) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long generation() {
      throw new UnsupportedOperationException();
    }
  }
}
