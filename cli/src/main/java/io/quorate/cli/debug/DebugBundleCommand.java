package io.quorate.cli.debug;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.debug.BundleCollector.Contents;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.client.QuorateClient;
import io.quorate.json.Json;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.server.node.Version;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "bundle",
    description = {
      "Writes a ZIP archive for diagnosing a problem, without secrets, keys, values or documents.",
      "The archive contains the cluster's status and election history, and each node's status,"
          + " settings, recent log, metrics and thread dump. Only its owner can read it.",
      "Uses the nodes' HTTP ports, with a default timeout of 15s, and requires the admin permission"
          + " on the cluster. Anything that cannot be collected is listed in manifest.json. Exits"
          + " with 3 only if nothing can be collected."
    },
    footer = {
      "",
      "Examples:",
      "  quorate debug bundle",
      "  quorate debug bundle --file outage.zip --endpoints db1:7400,db2:7400,db3:7400"
    })
final class DebugBundleCommand extends ClientCommand {
  private static final int MANIFEST_FORMAT = 1;
  private static final Duration HTTP_TIMEOUT = Duration.ofSeconds(15);

  @Option(
      names = "--file",
      paramLabel = "FILE",
      description = "The archive to create (default: quorate-debug-TIME.zip).")
  private @Nullable Path file;

  @Option(
      names = "--http-endpoints",
      split = ",",
      paramLabel = "HOST:PORT",
      description =
          "HTTP addresses of the nodes to collect from, such as forwarded ports (default: the"
              + " addresses that all members and mirrors advertise).")
  private List<String> httpEndpoints = new ArrayList<>();

  @Override
  protected int run(QuorateClient client) throws IOException, GeneralSecurityException {
    if (!httpEndpoints.stream().allMatch(address -> address.matches("[\\w.:\\[\\]-]+:\\d{1,5}"))) {
      throw usage("--http-endpoints must be a list of HOST:PORT; to use HTTPS, add --tls");
    }
    if (Path.of("-").equals(file)) {
      throw usage("--file must name a file, because a bundle cannot be written to standard output");
    }
    var time = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    var name = "quorate-debug-" + time.toString().replaceAll("[-:]", "");
    var archive = file == null ? Path.of(name + ".zip") : file;
    var output = create(archive);
    Contents contents;
    boolean written = false;
    try (var zip = new ZipOutputStream(output)) {
      contents = collect(client);
      add(zip, name + "/manifest.json", BundleItem.indent(manifest(time, contents)));
      for (var item : contents.items()) {
        if (item.collected()) add(zip, name + "/" + item.file(), item.text());
      }
      zip.finish();
      written = true;
    } finally {
      if (!written) Files.deleteIfExists(archive);
    }
    report(archive, time, contents);
    return ExitCode.OK;
  }

  private static OutputStream create(Path archive) throws IOException {
    var ownerOnly =
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
    try {
      return Channels.newOutputStream(
          Files.newByteChannel(archive, Set.of(CREATE_NEW, WRITE), ownerOnly));
    } catch (FileAlreadyExistsException e) {
      throw CommandFailure.refused(archive + " already exists; choose another name with --file");
    }
  }

  private Contents collect(QuorateClient client) throws GeneralSecurityException {
    try (var http = new DebugHttpClient(root().security(), root().timeoutOr(HTTP_TIMEOUT))) {
      var contents =
          new BundleCollector(client.admin(), () -> lastReply(ClusterStatus.class), http)
              .collect(root().endpoints(), httpEndpoints);
      if (contents.items().stream().noneMatch(BundleItem::collected)) {
        throw CommandFailure.of(
            ExitCode.UNHEALTHY,
            "UNAVAILABLE",
            "nothing could be collected:\n  " + String.join("\n  ", failures(contents)));
      }
      return contents;
    }
  }

  private static void add(ZipOutputStream zip, String name, String text) throws IOException {
    zip.putNextEntry(new ZipEntry(name));
    zip.write(text.getBytes(UTF_8));
  }

  private static Json.Fields manifest(Instant time, Contents contents) {
    return Json.fields()
        .add("format", MANIFEST_FORMAT)
        .add("time", time.toString())
        .add("cli_version", Version.TEXT)
        .add(
            "nodes",
            contents.nodes().stream()
                .map(each ->
                    Json.fields()
                        .add("name", each.node().name())
                        .add("http", each.node().address())
                        .add("collected", each.hasFiles()))
                .toList())
        .add(
            "files",
            contents.items().stream().filter(BundleItem::collected).map(BundleItem::file).toList())
        .add(
            "failures",
            contents.items().stream()
                .filter(item -> !item.collected())
                .map(item -> Json.fields().add("file", item.file()).add("error", item.text()))
                .toList());
  }

  private void report(Path archive, Instant time, Contents contents) {
    if (output().json()) {
      output()
          .document(Json.fields().add("file", archive.toString()).addAll(manifest(time, contents)));
      return;
    }
    output()
        .line(
            "Wrote %s with files from %d of %s."
                .formatted(
                    archive,
                    contents.nodes().stream().filter(BundleCollector.NodeFiles::hasFiles).count(),
                    PluralFormatter.of(contents.nodes().size(), "node")));
    failures(contents).forEach(failure -> output().note("Not collected: " + failure));
  }

  /** Describes the failures, with one line for the files of a node that have the same error. */
  private static List<String> failures(Contents contents) {
    var lines = new ArrayList<>(failures("the cluster", contents.cluster()));
    contents.nodes().forEach(each -> lines.addAll(failures(each.node().name(), each.items())));
    return lines;
  }

  private static List<String> failures(String source, List<BundleItem> items) {
    var filesByError = new LinkedHashMap<String, List<String>>();
    for (var item : items) {
      if (!item.collected()) {
        filesByError
            .computeIfAbsent(item.text(), _ -> new ArrayList<>())
            .add(item.file().substring(item.file().lastIndexOf('/') + 1));
      }
    }
    var lines = new ArrayList<String>();
    filesByError.forEach((error, files) ->
        lines.add(
            "%s of %s: %s"
                .formatted(
                    files.size() == items.size() ? "all files" : String.join(", ", files),
                    source,
                    error)));
    return lines;
  }
}
