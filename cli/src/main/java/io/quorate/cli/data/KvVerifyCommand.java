package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.cli.output.ProgressLine;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
import io.quorate.server.api.InRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "verify",
    description = {
      "Checks that every node stores the key-value pairs in a file, or those of --jrt.",
      "Each key is read directly from each node and compared byte for byte. A read counts only if"
          + " that node served it.",
      "Exits with 1 if a node is missing a key or has a different value."
    },
    footer = {
      "",
      "Examples:",
      "  quorate kv verify users.tsv",
      "  quorate kv verify --jrt --prefix jdk/ --consistency eventual"
    })
final class KvVerifyCommand extends ClientCommand {
  private static final int MAX_MISMATCHES_SHOWN = 10;

  @Mixin private KeyValueSourceOptions source = new KeyValueSourceOptions();

  @Option(
      names = "--consistency",
      paramLabel = "linearizable|eventual",
      description = "Consistency of the reads (default: linearizable).")
  private Consistency consistency = Consistency.LINEARIZABLE;

  /** The consistency levels that are meaningful when reading from one specific node. */
  enum Consistency {
    LINEARIZABLE,
    EVENTUAL;

    io.quorate.client.Consistency toClient() {
      return switch (this) {
        case LINEARIZABLE -> io.quorate.client.Consistency.LINEARIZABLE;
        case EVENTUAL -> io.quorate.client.Consistency.EVENTUAL;
      };
    }
  }

  @Option(
      names = "--window",
      paramLabel = "N",
      description = "Maximum number of reads in flight per node (default: 256).")
  @InRange(max = 10_000)
  private int window = 256;

  @Override
  protected int run(QuorateClient client) throws IOException, InterruptedException {
    var pairs = source.pairs(terminal());
    var nodes = new ArrayList<NodeKeyVerifier>();
    try {
      for (var node : members(client.admin().status())) nodes.add(reader(node));
      var startedAt = System.nanoTime();
      var keys = compare(pairs, nodes);
      report(keys, nodes, (System.nanoTime() - startedAt) / 1e9);
      return nodes.stream().allMatch(NodeKeyVerifier::allMatch) ? ExitCode.OK : ExitCode.FAILED;
    } finally {
      nodes.forEach(NodeKeyVerifier::close);
    }
  }

  private NodeKeyVerifier reader(NodeStatus node) {
    var client =
        root()
            .clientBuilder()
            .endpoints(node.address())
            .discover(false)
            .consistency(consistency.toClient())
            .build();
    return new NodeKeyVerifier(node.name(), client, window);
  }

  private long compare(KeyValueSource pairs, List<NodeKeyVerifier> nodes)
      throws IOException, InterruptedException {
    var keys = 0L;
    try (var cursor = pairs.open();
        var progress =
            new ProgressLine(
                terminal(),
                count ->
                    String.format(
                        Locale.ROOT, "read %,d keys from %d nodes", count, nodes.size()))) {
      for (var pair = cursor.next(); pair.isPresent(); pair = cursor.next()) {
        for (var node : nodes) node.submit(pair.get());
        progress.show(++keys);
      }
      for (var node : nodes) node.finish();
    }
    return keys;
  }

  private void report(long keys, List<NodeKeyVerifier> nodes, double seconds) {
    var ok = nodes.stream().allMatch(NodeKeyVerifier::allMatch);
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("ok", ok)
                  .add("keys", keys)
                  .add("seconds", seconds)
                  .add("nodes", nodes.stream().map(NodeKeyVerifier::toJson).toList()));
      return;
    }
    var table = new Table("NODE", "MATCH", "MISSING", "DIFFERENT");
    for (var node : nodes) table.row(node.name(), node.matched(), node.missing(), node.different());
    output().text(table.toString());
    for (var node : nodes) {
      node.mismatches().stream()
          .limit(MAX_MISMATCHES_SHOWN)
          .forEach(text -> output().note(node.name() + ": " + text));
    }
    output()
        .line(
            ok
                ? "%s, byte for byte the same on %s, in %.1f s"
                    .formatted(
                        PluralFormatter.of(keys, "key"),
                        PluralFormatter.of(nodes.size(), "node"),
                        seconds)
                : "verification failed: some keys are missing or different");
  }
}
