package io.quorate.cli.data;

import static java.util.stream.Collectors.joining;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.data.RecallMeasurement.Report;
import io.quorate.cli.data.RecallMeasurement.Row;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.cli.output.ProgressLine;
import io.quorate.client.CollectionInfo;
import io.quorate.client.Consistency;
import io.quorate.client.DocumentCollection;
import io.quorate.client.DocumentQuery;
import io.quorate.client.Filter;
import io.quorate.client.QuorateClient;
import io.quorate.client.SearchExplanation.Method;
import io.quorate.client.SearchOptions;
import io.quorate.client.Topology;
import io.quorate.command.Limits;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
import io.quorate.server.api.InRange;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "recall",
    description = {
      "Measures the recall and latency of vector searches on one node, for the collection's default"
          + " and several other numbers of candidates.",
      "Runs one exact search per query, which compares all vectors. The default timeout of each"
          + " search is 5m."
    },
    footer = {
      "",
      "Examples:",
      "  quorate collection recall articles",
      "  quorate collection recall articles --queries queries.npy --candidates 25,50,200,400"
    })
final class CollectionRecallCommand extends ClientCommand {
  private static final double TARGET_RECALL = 0.95;
  private static final Duration SEARCH_TIMEOUT = Duration.ofMinutes(5);
  private static final List<Integer> DEFAULT_CANDIDATES = List.of(25, 50, 100, 200, 400, 800, 1600);

  @Parameters(paramLabel = "NAME", description = "Collection name.")
  private String name = "";

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Number of results per search, 1 to 999 (default: 10).")
  @InRange(max = Limits.DOCUMENTS - 1)
  private int limit = 10;

  @Option(
      names = "--filter",
      paramLabel = "JSON",
      description = "Metadata filter of the searches (default: all documents).")
  private String filter = "{}";

  @Option(
      names = "--candidates",
      split = ",",
      paramLabel = "N",
      description = "Numbers of candidates to try (default: 25,50,100,200,400,800,1600).")
  @InRange(max = Limits.CANDIDATES)
  private List<Integer> candidates = new ArrayList<>();

  @Option(
      names = "--node",
      paramLabel = "NODE",
      description = "Name of the member or mirror to measure (default: one that serves reads).")
  private @Nullable String node;

  @Option(
      names = "--samples",
      paramLabel = "N",
      description = "Number of queries, chosen at random, 1 to 10000 (default: 100).")
  @InRange(max = 10_000)
  private int samples = 100;

  @Option(
      names = "--queries",
      paramLabel = "FILE",
      description =
          "File or directory of query vectors in a format of `doc import`, or - for stdin (default:"
              + " the collection's own vectors).")
  private @Nullable String file;

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description =
          "Format of --queries, as for `doc import` (default: inferred from the file name).")
  private DocumentSource.@Nullable Format format;

  @Option(
      names = "--vector-column",
      paramLabel = "NAME",
      description =
          "The column or JSON field of --queries that holds the vectors (default: vector).")
  private @Nullable String vectorColumn;

  @Option(
      names = "--exclude-column",
      paramLabel = "NAME",
      description = "A column of --queries to leave unread, such as binary data. May be repeated.")
  private List<String> excluded = new ArrayList<>();

  @Override
  protected int run(QuorateClient cluster) throws IOException {
    if (file == null && (format != null || vectorColumn != null || !excluded.isEmpty())) {
      throw usage("--format, --vector-column and --exclude-column need --queries");
    }
    // A stored vector needs one more hit, because its own document does not count. The explanation
    // also keeps these searches out of the node's own recall metric.
    var options =
        SearchOptions.nearest(file == null ? limit + 1 : limit)
            .where(DocumentParser.filter(filter))
            .withIdsOnly()
            .withExplanation();
    var address = address(cluster);
    try (var client = connect(root -> root.clientBuilder().endpoints(address).discover(false))) {
      var collection = collection(client).withTimeout(root().timeoutOr(SEARCH_TIMEOUT));
      // Describe the collection with the usual timeout, in case the node is down.
      var info =
          collection(client)
              .describe()
              .orElseThrow(() -> CommandFailure.notFound("collection " + name + " does not exist"));
      if (info.options().dimension() == 0) {
        throw CommandFailure.usage("collection " + name + " has no vectors");
      }
      var queries = file == null ? sample(collection) : read(file, info);
      if (queries.isEmpty()) {
        throw CommandFailure.usage(
            (file == null ? "collection " + name : "the input") + " contains no vectors");
      }
      if (collection.search(queries.getFirst().vector(), options).hits().isEmpty()) {
        throw CommandFailure.usage(
            "collection %s has no vectors that match the filter %s".formatted(name, filter));
      }
      var counts = candidates.isEmpty() ? DEFAULT_CANDIDATES : candidates;
      var report =
          new RecallMeasurement(collection::search, options, limit, queries)
              .run(counts, terminal());
      print(info, queries.size(), report);
    }
    return ExitCode.OK;
  }

  /** Returns a view whose reads any node can serve without waiting for the leader. */
  private DocumentCollection collection(QuorateClient client) {
    return client.collection(name).withConsistency(Consistency.EVENTUAL);
  }

  /** Returns the address of the node to measure. */
  private String address(QuorateClient cluster) {
    var any = DocumentQuery.where(Filter.all()).withLimit(1).withIdsOnly();
    var serving = collection(cluster).query(any).header().node();
    // A lone endpoint may be a forwarded port, or a file-based replica, which reports no topology.
    var endpoints = root().endpoints();
    if (node == null && endpoints.size() == 1) return endpoints.getFirst();
    var wanted = node == null ? serving : node;
    var topology = cluster.topology();
    var nodes = Stream.concat(topology.nodes().stream(), topology.mirrors().stream()).toList();
    for (var each : nodes) {
      if (each.name().equals(wanted)) return each.address();
    }
    throw CommandFailure.usage(
        "node %s is not among the known nodes %s; to measure it, pass only its address with --endpoints"
            .formatted(wanted, nodes.stream().map(Topology.Node::name).toList()));
  }

  private List<RecallQuery> sample(DocumentCollection collection) {
    try (var progress =
        new ProgressLine(terminal(), count -> "sampling from " + PluralFormatter.of(count, "ID"))) {
      return RecallQuery.sample(collection, samples, progress::show);
    }
  }

  private List<RecallQuery> read(String path, CollectionInfo info) throws IOException {
    var columns = new DocImportOptions();
    columns.vectorColumn = vectorColumn;
    columns.excluded = excluded;
    var inputs =
        DocumentFiles.resolve(
            List.of(path),
            format,
            ignored -> output().note("ignoring " + ignored + ", which is not a data file"));
    try (var source = new DocumentFiles(inputs, terminal().in(), columns, false)) {
      return RecallQuery.sample(source, info.options(), samples);
    }
  }

  private void print(CollectionInfo info, int queries, Report report) {
    var unindexed =
        info.indexing().stream()
            .filter(index -> index.kind().equals("vectors"))
            .mapToLong(index -> Math.max(0, info.documents() - index.documents()))
            .sum();
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("collection", name)
                  .add("node", report.node())
                  .add("documents", info.documents())
                  .add("unindexed_documents", unindexed)
                  .add("limit", limit)
                  .add("queries", queries)
                  .add("approximate", report.rows().stream().map(row -> json(row)).toList())
                  .add("exact", json(report.exact()))
                  .add("advice", advice(name, report)));
      return;
    }
    output()
        .line(
            "%s on %s: %s, %s as queries"
                .formatted(
                    name,
                    report.node(),
                    PluralFormatter.of(info.documents(), "document"),
                    file == null
                        ? PluralFormatter.of(queries, "stored vector")
                        : PluralFormatter.of(queries, "vector") + " from " + file));
    if (unindexed > 0) {
      output()
          .line(
              PluralFormatter.of(unindexed, "document", "is", "are")
                  + " not indexed yet, so the results may change.");
    }
    var table = new Table("CANDIDATES", "RECALL@" + limit, "P50", "P95", "COMPARED", "METHOD");
    for (var row : report.rows()) {
      addRow(table, row.candidates() + (row.isDefault() ? " (default)" : ""), row);
    }
    addRow(table, "exact", report.exact());
    output().text(table.toString());
    if (file == null && !report.rows().isEmpty()) {
      output().line("Stored vectors overestimate recall; measure real queries with --queries.");
    }
    output().line(advice(name, report));
  }

  private static void addRow(Table table, String label, Row row) {
    table.row(
        label,
        String.format(Locale.ROOT, "%.3f", row.recall()),
        String.format(Locale.ROOT, "%.1f ms", row.p50Ms()),
        String.format(Locale.ROOT, "%.1f ms", row.p95Ms()),
        String.format(Locale.ROOT, "%,d", row.vectorsCompared()),
        methods(row).entrySet().stream()
            .map(it -> it.getKey() + (row.methods().size() > 1 ? " (" + it.getValue() + ")" : ""))
            .collect(joining(", "))
            .replace('_', ' '));
  }

  private static Json.Fields json(Row row) {
    return Json.fields()
        .add("candidates", row.candidates())
        .add("default", row.isDefault())
        .add("recall", row.recall())
        .add("p50_ms", row.p50Ms())
        .add("p95_ms", row.p95Ms())
        .add("vectors_compared", row.vectorsCompared())
        .add("methods", methods(row));
  }

  private static Map<String, Integer> methods(Row row) {
    var named = new TreeMap<String, Integer>();
    row.methods().forEach((method, n) -> named.put(method.name().toLowerCase(Locale.ROOT), n));
    return named;
  }

  /** Returns one line that says how to reach the target recall. */
  static String advice(String collection, Report report) {
    if (report.rows().isEmpty()) {
      return "Every search was exact, so candidates have no effect. " + report.exact().reason();
    }
    var sufficient = report.rows().stream().filter(row -> row.recall() >= TARGET_RECALL).toList();
    var target = "a recall of " + TARGET_RECALL;
    if (sufficient.stream().anyMatch(Row::isDefault)) {
      return "The default reaches " + target + "; no change is needed.";
    }
    var alter = "`quorate collection alter " + collection;
    if (!sufficient.isEmpty()) {
      return "To reach %s, run %s --candidates %d`."
          .formatted(target, alter, sufficient.getFirst().candidates());
    }
    var isQuantized =
        report.rows().stream().anyMatch(row -> row.methods().containsKey(Method.QUANTIZED_GRAPH));
    return "No measured value reaches %s; try higher --candidates%s or exact searches."
        .formatted(target, isQuantized ? ", " + alter + " --quantization off`" : "");
  }
}
