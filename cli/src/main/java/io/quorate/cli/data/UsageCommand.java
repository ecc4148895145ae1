package io.quorate.cli.data;

import com.google.protobuf.ByteString;
import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.ProgressLine;
import io.quorate.cli.output.SizeFormat;
import io.quorate.client.ErrorCode;
import io.quorate.client.NotFoundException;
import io.quorate.client.PermissionDeniedException;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.internal.ClientImpl;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.DirectoryUsage;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.MeasureDiskRequest;
import io.quorate.proto.v1.PrefixUsage;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.UsageRequest;
import io.quorate.server.api.InRange;
import io.quorate.server.api.ReadApi;
import io.quorate.server.http.v1.UsageRoutes.UsageResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "usage",
    description = {
      "Shows what takes up space: each node's files, key prefixes and collections.",
      "Sizes of keys and documents are exact and uncompressed. Measuring them reads all of them on"
          + " one node, at a low priority. Exits with code 3 if a part of the report is unavailable"
          + " or not permitted."
    },
    footer = {"", "Examples:", "  quorate usage", "  quorate usage tenants/ --depth 1 --limit 100"})
public final class UsageCommand extends ClientCommand {
  /** Logs of this size need no explanation, even if there is hardly any data. */
  private static final long SMALL_LOGS_BYTES = 32 << 20;

  @Parameters(
      arity = "0..1",
      paramLabel = "PREFIX",
      description = "Shows only the keys with this prefix. A byte can be written as \\xNN.")
  private @Nullable String prefix;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Number of prefixes, up to 100 (default: 20).")
  @InRange(max = ReadApi.MAX_USAGE_PREFIXES)
  private int limit;

  @Option(
      names = "--depth",
      paramLabel = "N",
      description = "Number of levels below PREFIX (default and maximum: 16).")
  @InRange(max = ReadApi.MAX_USAGE_DEPTH)
  private int depth;

  @Option(
      names = "--delimiters",
      paramLabel = "CHARACTERS",
      description = "Characters that separate the levels of a key (default: /:).")
  private String delimiters = "";

  @Mixin private ReadOptions read = new ReadOptions();

  record CollectionUsage(String name, long count, long bytes) {}

  private final Map<String, Object> report = new LinkedHashMap<>();
  private final List<String> omitted = new ArrayList<>();

  @Override
  protected int run(QuorateClient client) {
    if (prefix != null) {
      showKeys(client, ByteString.copyFrom(TsvEscaper.unescape(prefix).toByteArray()));
    } else {
      // On a file-based replica, the command is repeated after its first read.
      if (report.isEmpty()) attempt("the disks", () -> showDisks((ClientImpl) client));
      attempt("the keys", () -> showKeys(client, ByteString.EMPTY));
      showCollections(client);
    }
    report.put("omitted", omitted);
    if (output().json()) output().response(report);
    return omitted.isEmpty() ? ExitCode.OK : ExitCode.UNHEALTHY;
  }

  /** Runs one part of the report, because the others are still useful during an outage. */
  private void attempt(String part, Runnable show) {
    try {
      show.run();
    } catch (QuorateException e) {
      boolean denied = e.code() == ErrorCode.PERMISSION_DENIED;
      if ((report.isEmpty() && !denied) || e.code() == ErrorCode.INVALID_ARGUMENT) throw e;
      omit(part, e);
    }
  }

  private void omit(String part, QuorateException e) {
    omitted.add("cannot measure " + part + ": " + e.getMessage());
    output().note(omitted.getLast());
  }

  private void showDisks(ClientImpl client) {
    var disks = new ArrayList<DirectoryUsage>();
    var failures = new LinkedHashMap<String, QuorateException>();
    var addresses = new ArrayList<String>();
    try {
      var status = client.admin().status();
      status.nodes().forEach(node -> addresses.add(node.address()));
      status.mirrors().forEach(mirror -> addresses.add(mirror.address()));
    } catch (QuorateException e) {
      addresses.addAll(root().endpoints());
      failures.put("any node other than the endpoints", e);
    }
    // Nodes are asked in parallel, so that frozen ones cost a single timeout.
    var replies = new LinkedHashMap<String, Future<DirectoryUsage>>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var request = MeasureDiskRequest.getDefaultInstance();
      for (var address : addresses) {
        replies.put(
            address,
            threads.submit(
                () -> client.query(address, ClusterGrpc.getMeasureDiskMethod(), request)));
      }
    }
    replies.forEach((address, reply) -> {
      if (reply.state() == Future.State.SUCCESS) disks.add(reply.resultNow());
      else if (reply.exceptionNow() instanceof QuorateException e) failures.put(address, e);
      else throw new CompletionException(reply.exceptionNow());
    });
    if (disks.isEmpty() && !failures.isEmpty()) throw failures.firstEntry().getValue();
    var table =
        new Table(
            "NODE",
            "STATE",
            "CHANGE LOG",
            "RAFT LOG",
            "INDEXES",
            "SNAPSHOTS",
            "BALLAST",
            "OTHER",
            "TOTAL",
            "FREE");
    for (var disk : disks) {
      table.row(
          disk.getNode(),
          SizeFormat.of(disk.getStateBytes()),
          SizeFormat.of(disk.getChangeLogBytes()),
          SizeFormat.of(disk.getRaftLogBytes()),
          SizeFormat.of(disk.getIndexBytes()),
          SizeFormat.of(disk.getSnapshotBytes()),
          SizeFormat.of(disk.getBallastBytes()),
          SizeFormat.of(disk.getOtherBytes()),
          SizeFormat.of(disk.getTotalBytes()),
          SizeFormat.of(disk.getAvailableBytes()));
    }
    show("disks", disks, table);
    if (!output().json() && disks.stream().anyMatch(UsageCommand::isMostlyLogs)) {
      output()
          .note(
              "The logs keep recent writes, even if they were overwritten or deleted, up to"
                  + " change_log.bytes and raft.log_retention_bytes. `quorate top --sort bytes`"
                  + " shows who is writing now; earlier writes are not counted by client.");
    }
    failures.forEach((address, e) -> omit("the disk of " + address, e));
  }

  private static boolean isMostlyLogs(DirectoryUsage disk) {
    return disk.getChangeLogBytes() + disk.getRaftLogBytes()
        > Math.max(disk.getStateBytes(), SMALL_LOGS_BYTES);
  }

  private void showKeys(QuorateClient client, ByteString start) {
    var request = UsageRequest.newBuilder().setPrefix(start).setDelimiters(delimiters);
    var reply = measure(client, request.setDepth(depth).setLimit(limit));
    var usage = reply.getUsage();
    var table = new Table("PREFIX", "KEYS", "SIZE", "SHARE");
    var name = start.isEmpty() ? "(all keys)" : TsvEscaper.escape(start);
    table.row(
        name,
        usage.getCount(),
        SizeFormat.of(usage.getBytes()),
        usage.getCount() == 0 ? "-" : "100%");
    addTree(table, usage.getPrefixesList(), "  ", usage.getBytes());
    show("keys", UsageResponse.of(reply), table);
  }

  /** Adds prefixes that are sorted by size, each followed by the longer ones that it includes. */
  private static void addTree(Table table, List<PrefixUsage> rows, String indent, long totalBytes) {
    for (var row : rows) {
      if (rows.stream().anyMatch(other -> includes(other, row))) continue;
      table.row(
          indent + TsvEscaper.escape(row.getPrefix()),
          row.getCount(),
          SizeFormat.of(row.getBytes()),
          Math.round(100.0 * row.getBytes() / totalBytes) + "%");
      var longer = rows.stream().filter(other -> includes(row, other)).toList();
      addTree(table, longer, indent + "  ", totalBytes);
    }
  }

  private static boolean includes(PrefixUsage outer, PrefixUsage inner) {
    return outer.getCount() > inner.getCount() && inner.getPrefix().startsWith(outer.getPrefix());
  }

  private void showCollections(QuorateClient client) {
    var sizes = new ArrayList<CollectionUsage>();
    attempt("the collections", () -> measureCollections(client, sizes));
    sizes.sort(Comparator.comparingLong(CollectionUsage::bytes).reversed());
    var table = new Table("COLLECTION", "DOCUMENTS", "SIZE");
    sizes.forEach(size -> table.row(size.name, size.count, SizeFormat.of(size.bytes)));
    if (output().json() || !sizes.isEmpty()) show("collections", sizes, table);
  }

  private void measureCollections(QuorateClient client, List<CollectionUsage> sizes) {
    var list = ListCollections.newBuilder();
    do {
      var page =
          read.send(client, ReadRequest.newBuilder().setListCollections(list)).getCollections();
      for (var collection : page.getCollectionsList()) {
        var name = collection.getName();
        try {
          var usage = measure(client, UsageRequest.newBuilder().setCollection(name)).getUsage();
          sizes.add(new CollectionUsage(name, usage.getCount(), usage.getBytes()));
        } catch (NotFoundException | PermissionDeniedException e) {
          omit("collection " + name, e);
        }
      }
      list.setPage(page.getNextPage());
    } while (!list.getPage().isEmpty());
  }

  /** Reads all pages, and returns the last one, which includes the others. */
  private ReadReply measure(QuorateClient client, UsageRequest.Builder request) {
    try (var progress = new ProgressLine(terminal(), bytes -> "measured " + SizeFormat.of(bytes))) {
      while (true) {
        var reply = read.send(client, ReadRequest.newBuilder().setUsage(request));
        if (reply.getUsage().getNextPage().isEmpty()) return reply;
        request.setPage(reply.getUsage().getNextPage());
        progress.show(reply.getUsage().getBytes());
      }
    }
  }

  private void show(String field, Object json, Table table) {
    if (!output().json()) output().text((report.isEmpty() ? "" : "\n") + table);
    report.put(field, json);
  }
}
