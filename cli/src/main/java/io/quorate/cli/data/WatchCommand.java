package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.EmptyArgumentCheck;
import io.quorate.cli.ExitCode;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.CursorExpiredException;
import io.quorate.client.QuorateClient;
import io.quorate.client.RolledBackException;
import io.quorate.client.Watch;
import io.quorate.client.WatchBuilder;
import io.quorate.server.api.InRange;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "watch",
    description = {
      "Prints the changes to a key prefix, a key or a collection as they happen.",
      "Prints one tab-separated line per change: the revision, the cause (PUT, DELETE, EXPIRE or"
          + " DROP), the key and the value. With -o json, prints one object per line:"
          + " {\"type\",\"key\",\"value\",\"revision\",\"cursor\",…}.",
      "If its node fails, the watch continues on another one without a gap or a duplicate;"
          + " --timeout limits only its start. When interrupted, prints the cursor for --cursor to"
          + " stderr."
    },
    footer = {
      "",
      "Examples:",
      "  quorate watch config/",
      "  quorate watch config/ --snapshot -o json",
      "  quorate watch --key config/mode --limit 1",
      "  quorate watch config/ --start-revision 42",
      "  quorate watch --collection articles --cursor CURSOR"
    })
public final class WatchCommand extends ClientCommand {
  /** How long the watch may receive nothing, not even progress, before the user is told. */
  private static final Duration SILENCE = Duration.ofSeconds(5);

  @Parameters(arity = "0..1", paramLabel = "PREFIX", description = "Key prefix; '' for all keys.")
  @EmptyArgumentCheck.Allowed
  private @Nullable String prefix;

  @Option(names = "--key", paramLabel = "KEY", description = "Watches one key.")
  private @Nullable String key;

  @Option(
      names = "--collection",
      paramLabel = "NAME",
      description = "Watches the documents of a collection.")
  private @Nullable String collection;

  @Option(
      names = "--cursor",
      paramLabel = "CURSOR",
      description = "Resumes after this cursor of an earlier watch (default: starts now).")
  private @Nullable String from;

  @Option(
      names = "--start-revision",
      paramLabel = "REVISION",
      description = "Starts with the changes that have this revision or a higher one.")
  @InRange
  private @Nullable Long startRevision;

  @Option(
      names = "--after",
      converter = OptionConverters.TokenText.class,
      paramLabel = "TOKEN",
      description = "Starts after the read or write that returned this token.")
  private @Nullable ConsistencyToken after;

  @Option(names = "--snapshot", description = "Prints the existing keys or documents first.")
  private boolean snapshot;

  @Option(names = "--keys-only", description = "Omits values and metadata.")
  private boolean keysOnly;

  @Option(
      names = "--previous",
      description =
          "Prints the previous value of a key as a fifth column. Requires watch.previous_values.")
  private boolean previous;

  @Option(
      names = "--progress",
      description = "Also prints the cursor at the start, and every second while nothing changes.")
  private boolean progress;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Exits after N events, not counting progress and the end of the snapshot.")
  @InRange
  private long limit = Long.MAX_VALUE;

  @Mixin private ByteEncodingOptions encoding = new ByteEncodingOptions();
  @Mixin private ReadOptions read = new ReadOptions();

  @Override
  protected int run(QuorateClient client) {
    if (Stream.of(prefix, key, collection).filter(Objects::nonNull).count() != 1) {
      throw usage("specify exactly one of PREFIX, --key and --collection");
    }
    var positions = Stream.of(from, startRevision, after).filter(Objects::nonNull).count();
    if (positions + (snapshot ? 1 : 0) > 1) {
      throw usage("specify at most one of --cursor, --start-revision, --after and --snapshot");
    }
    if (previous && (keysOnly || collection != null)) {
      throw usage("--previous cannot be combined with --keys-only or --collection");
    }
    var builder = target(client).withProgress();
    if (snapshot) builder = builder.withSnapshot();
    if (from != null) builder = builder.resumeAfter(from);
    if (startRevision != null) builder = builder.startAtRevision(startRevision);
    if (after != null) builder = builder.startAfter(after);
    if (keysOnly) builder = builder.withKeysOnly();
    if (previous) builder = builder.withPreviousValues();
    try (var watch = builder.open()) {
      follow(watch);
      return ExitCode.OK;
    } catch (CursorExpiredException | RolledBackException e) {
      // A snapshot does not help if the cluster keeps no previous values.
      if (previous) throw e;
      throw CommandFailure.of(e)
          .withContext("", "To start again from the current data, use --snapshot instead.");
    }
  }

  private WatchBuilder target(QuorateClient client) {
    if (collection != null) return read.applyTo(client.collection(collection)).watch();
    var kv = read.applyTo(client.kv());
    return key != null
        ? kv.watch(encoding.key(key))
        : kv.watchPrefix(encoding.key(Objects.requireNonNull(prefix)));
  }

  private void follow(Watch watch) {
    var printer =
        new WatchPrinter(terminal(), output(), encoding, keysOnly, progress, watch.cursor());
    var hook = new Thread(printer::stop, "quorate-watch-shutdown");
    Runtime.getRuntime().addShutdownHook(hook);
    try {
      var connected = true;
      while (printer.changes() < limit && !terminal().out().checkError()) {
        var event = watch.poll(SILENCE);
        if (event.isPresent() != connected) {
          connected = event.isPresent();
          output().note(connected ? "quorate: resumed" : "quorate: disconnected; trying to resume");
        }
        event.ifPresent(printer::print);
      }
      printer.stop();
    } finally {
      removeHook(hook);
    }
  }

  private static void removeHook(Thread hook) {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The JVM is already shutting down and runs the hook.
    }
  }
}
