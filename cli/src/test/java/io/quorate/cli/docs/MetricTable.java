package io.quorate.cli.docs;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.stream.Collectors.joining;

import io.quorate.command.TermIndex;
import io.quorate.proto.v1.ArchiveStatus;
import io.quorate.proto.v1.BackupStatus;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.RecallEstimate;
import io.quorate.proto.v1.ReplicaStatus;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.WriteApi;
import io.quorate.server.metrics.Metrics;
import io.quorate.server.metrics.NodeMetrics;
import io.quorate.server.metrics.TlsMetrics;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Role;
import io.quorate.server.security.CertificateExpiry;
import io.quorate.server.security.TransportSecurity;
import io.quorate.server.storage.disk.DiskUsage;
import io.quorate.server.storage.state.LocalState;
import io.quorate.server.storage.state.StateAccess;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Generates the table in docs/reference/metrics.md by registering all metrics and parsing the
 * resulting Prometheus output.
 */
public final class MetricTable {
  private static final Path SOURCES =
      Path.of("..", "server", "src", "main", "java", "io", "quorate", "server", "metrics");
  private static final Pattern METER = Pattern.compile("\"(quorate\\.[a-z.]*[a-z])\"");
  private static final Pattern FAMILY =
      Pattern.compile("# HELP (quorate_\\w+) (.*)\n# TYPE \\w+ (\\w+)\n\\w+\\{(.*)}");
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"");
  private static final Set<String> OMITTED_LABELS = Set.of("cluster", "node", "le");

  private MetricTable() {}

  public static String generate() {
    var rows = new ArrayList<List<String>>();
    for (var family : FAMILY.matcher(scrape()).results().toList()) {
      // Skip the _max series, because every histogram has one.
      if (family.group(1).endsWith("_max")) continue;
      var labels =
          LABEL
              .matcher(family.group(4))
              .results()
              .map(label -> label.group(1))
              .filter(label -> !OMITTED_LABELS.contains(label))
              .map(label -> "`" + label + "`")
              .collect(joining(", "));
      rows.add(List.of("`" + family.group(1) + "`", family.group(3), labels, family.group(2)));
    }
    return ReferencePage.table(rows, "Name", "Type", "Labels", "Description");
  }

  /**
   * Returns the metric names found in the source code, so that a test can detect metrics that are
   * missing from the generated reference table.
   */
  public static List<String> namesInSources() throws IOException {
    var names = new ArrayList<String>();
    try (var files = Files.newDirectoryStream(SOURCES, "*.java")) {
      for (var file : files) {
        METER
            .matcher(Files.readString(file))
            .results()
            .forEach(name -> names.add(name.group(1).replace('.', '_')));
      }
    }
    return names;
  }

  private static String scrape() {
    try (var metrics = new Metrics("shop", "n1", "id-1", ProcessResources.unshared())) {
      var replica =
          ReplicaStatus.newBuilder()
              .setId("n2")
              .setLagEntries(0)
              .setLagOperations(0)
              .setLagBytes(0);
      metrics.witness(false);
      metrics.leadership(stub(Consensus.class), () -> true);
      metrics.selfCheckFailures(() -> 0);
      metrics.failureTolerance(() -> 1);
      metrics.contents(new LocalState(Runnable::run));
      metrics.logSize(() -> 0);
      metrics.raft(stub(Consensus.class), stub(StateAccess.class));
      metrics.replication().peerConnections(stub(Consensus.class), _ -> Optional.of(Duration.ZERO));
      metrics.replication().replicas(() -> List.of(replica.build()), () -> 0, () -> 0, () -> 0);
      metrics.replication().unreplicatedWrites(Optional::empty);
      metrics.replication().divergence(() -> false);
      metrics.replication().configurationMismatches(stub(Consensus.class), List::of);
      metrics.replication().heartbeats(() -> 0);
      metrics.proposals(() -> 0, () -> true);
      metrics.faults(_ -> false);
      metrics.largeReads(() -> 0);
      metrics.cursors(() -> 0);
      metrics.recall(() -> Map.of("books", RecallEstimate.getDefaultInstance()));
      metrics.watches(() -> 0, () -> 0, () -> 0, Map.of("overloaded", () -> 0));
      metrics.accessControl(Map.of("unauthenticated", () -> 0), () -> 0);
      metrics.openViews(() -> 0);
      metrics.mirrors().mirror(MirrorStatus::getDefaultInstance, true);
      metrics
          .mirrors()
          .logShipping(
              () -> 0, () -> 0, () -> List.of(MirrorStatus.newBuilder().setLagMs(0).build()));
      metrics.replication().snapshots(() -> 0, () -> 0, () -> 0);
      metrics.backups().archive(ArchiveStatus::getDefaultInstance, Duration.ofSeconds(1));
      metrics.backups().schedule(() -> Optional.of(BackupStatus.getDefaultInstance()));
      var context = RequestContext.internal(Duration.ofMinutes(1));
      var _ = metrics.metered(stub(ReadApi.class)).read(ReadRequest.getDefaultInstance(), context);
      var _ =
          metrics
              .metered(stub(WriteApi.class))
              .writeAll(List.of(WriteRequest.getDefaultInstance()), context, Runnable::run);
      var expiry = new CertificateExpiry("server", "CN=n1", Instant.EPOCH, Duration.ZERO);
      return metrics.scrape()
          + NodeMetrics.scrape("shop", "n1", "1.0.0", true, new DiskUsage(0, 0, 0, false))
          + TlsMetrics.scrape("shop", "n1", List.of(expiry), TransportSecurity.DISABLED);
    }
  }

  /**
   * Returns a stub of the given interface. The stub implements only the methods needed to register
   * and read the metrics.
   */
  private static <T> T stub(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, _) ->
                switch (method.getName()) {
                  case "leadership" -> new Leadership(Role.LEADER, 1, "id-1", true);
                  case "membership" -> new Membership(Set.of(), Set.of(), Set.of(), List.of());
                  case "otherMemberIds" -> List.of("id-2");
                  case "onLeadershipChange" -> null;
                  case "commitIndex" -> 0L;
                  case "applied", "durable" -> TermIndex.NONE;
                  case "read" -> completedFuture(ReadReply.getDefaultInstance());
                  case "writeAll" -> List.of(completedFuture(WriteReply.getDefaultInstance()));
                  default -> throw new UnsupportedOperationException(method.getName());
                }));
  }
}
