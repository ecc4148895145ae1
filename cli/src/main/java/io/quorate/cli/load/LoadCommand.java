package io.quorate.cli.load;

import io.grpc.MethodDescriptor;
import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.cli.data.TsvEscaper;
import io.quorate.client.Bytes;
import io.quorate.client.QuorateClient;
import io.quorate.client.internal.ClientImpl;
import io.quorate.harness.text.DurationFormat;
import io.quorate.proto.v1.ClientId;
import io.quorate.proto.v1.LoadCoverage;
import io.quorate.proto.v1.LoadTarget;
import io.quorate.server.api.LoadApi;
import java.time.Duration;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Base class for the commands that print a report of load.proto. */
abstract class LoadCommand extends ClientCommand {
  @Option(
      names = "--mirror",
      paramLabel = "ADDRESS",
      description = "Shows the clients of the mirror at this gRPC address instead of the members'.")
  private @Nullable String mirror;

  final <Q, A> int show(
      QuorateClient client, MethodDescriptor<Q, A> method, Q request, Consumer<A> print) {
    A report = ((ClientImpl) client).query(mirror, method, request);
    if (output().json()) output().response(report);
    else print.accept(report);
    return ExitCode.OK;
  }

  final int checked(int limit) {
    if (limit < 1 || limit > LoadApi.MAX_LIMIT) {
      throw usage("--limit must be from 1 to " + LoadApi.MAX_LIMIT + "; found " + limit);
    }
    return limit;
  }

  /** Explains what a report leaves out. */
  final void printNotes(LoadCoverage coverage, boolean estimated, boolean more) {
    if (estimated)
      output()
          .note("Figures with >= are lower bounds, because there were too many names to count.");
    if (more) output().note("There are more entries; raise --limit, or select some with --client.");
    if (coverage.getMissingCount() > 0) {
      output()
          .note(
              "Not included, because they did not respond: "
                  + String.join(", ", coverage.getMissingList()));
    }
    if (coverage.getExcludedCount() > 0) {
      output()
          .note(
              "Not included, because members and mirrors report separately (see --mirror): "
                  + String.join(", ", coverage.getExcludedList()));
    }
    if (coverage.getRestricted())
      output().note("Only your own clients and the data that you may read are named.");
  }

  /** Formats a client as {@code NAME@HOST (USER)}, or a user as its name. */
  static String describe(ClientId client) {
    if (client.getHost().isEmpty())
      return client.getUser().isEmpty() ? "-" : escape(client.getUser());
    String name = client.getName().isEmpty() ? "" : client.getName() + "@";
    return escape(
        name
            + client.getHost()
            + (client.getUser().isEmpty() ? "" : " (" + client.getUser() + ")"));
  }

  static String describe(LoadTarget target) {
    return target.getKind().isEmpty() ? "-" : target.getKind() + " " + name(target);
  }

  static String name(LoadTarget target) {
    if (target.getName().isEmpty()) return "\"\"";
    return TsvEscaper.escape(Bytes.of(target.getName().toByteArray()))
        + (target.getTruncated() ? "..." : "");
  }

  static String escape(String text) {
    return TsvEscaper.escape(Bytes.utf8(text));
  }

  static String bound(boolean estimated) {
    return estimated ? ">=" : "";
  }

  /** Formats a figure of a table. Zero is a dash, because it is meaningless as a lower bound. */
  static String figure(String bound, long value, LongFunction<String> format) {
    return value == 0 ? "-" : bound + format.apply(value);
  }

  static String duration(long micros) {
    return micros < 1_000_000
        ? String.format(Locale.ROOT, "%.1fms", micros / 1000.0)
        : DurationFormat.of(Duration.ofMillis(micros / 1000));
  }
}
