package io.quorate.cli.data;

import com.google.common.collect.Comparators;
import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.cli.output.ProgressLog;
import io.quorate.client.CollectionInfo;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.internal.ClientImpl;
import io.quorate.json.Json;
import io.quorate.server.api.InRange;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "reindex",
    description = {
      "Copies a collection to one with another model or schema, and follows its changes. Documents"
          + " are embedded again if the model differs.",
      "TARGET is created with the given options, and otherwise those of SOURCE; --index and"
          + " --text-field replace the whole list. If TARGET exists, it keeps its definition."
          + " SOURCE remains until you drop it."
    },
    footer = {
      "",
      "Examples:",
      "  quorate collection reindex notes-v1 notes-v2 --model nomic-embed-text --dimension 768 \\",
      "      --alias notes",
      "  quorate collection reindex pages pages-en --language english"
    })
final class CollectionReindexCommand extends ClientCommand {
  /** Lets a copy outlast a failover, and a slow embedder finish a batch. */
  private static final Duration MIN_TIMEOUT = Duration.ofSeconds(60);

  @Parameters(
      index = "0",
      paramLabel = "SOURCE",
      description = "Name or alias of the collection to copy.")
  private String sourceName = "";

  @Parameters(index = "1", paramLabel = "TARGET", description = "Name of the copy.")
  private String targetName = "";

  @Option(
      names = "--alias",
      paramLabel = "ALIAS",
      description =
          "Alias of SOURCE to switch to TARGET at the end. Writes pause briefly, and none is lost.")
  private @Nullable String alias;

  @Option(
      names = "--resume",
      description =
          "Continues with a TARGET that has documents. Those that differ from SOURCE are replaced"
              + " or deleted.")
  private boolean resume;

  @Option(
      names = "--window",
      paramLabel = "N",
      description = "Maximum number of writes in flight (default: 8).")
  @InRange(max = 1000)
  private int window = 8;

  @Mixin private CollectionCommand.Definition definition = new CollectionCommand.Definition();

  @Override
  protected int run(QuorateClient client) throws InterruptedException {
    var startedAt = System.nanoTime();
    var timeout = Comparators.max(root().timeout(), MIN_TIMEOUT);
    var source = CollectionCommand.describe(client.collection(sourceName).withTimeout(timeout));
    var target = client.collection(targetName).withTimeout(timeout);
    var existing = target.describe().orElse(null);
    if (alias != null
        && existing != null
        && existing.name().equals(targetName)
        && existing.aliases().contains(alias)) {
      var unchanged = target.createIfAbsent(definition.applyTo(existing.options()));
      report(new Reindexer.Result(0, 0, Duration.ZERO), unchanged, startedAt);
      return ExitCode.OK;
    }
    check(source, existing);
    var options = definition.applyTo((existing == null ? source : existing).options());
    if (existing == null) options.embedder().ifPresent(CollectionCommand::requireVisible);
    var vectors = Reindexer.Vectors.between(source.options(), options);

    var _ = target.createIfAbsent(options);

    var progress = new ProgressLog(terminal());
    var reindexer =
        new Reindexer((ClientImpl) client, source, targetName, vectors, window, timeout, progress);
    Reindexer.Result result;
    try (progress) {
      result = reindexer.run(alias);
    } catch (QuorateException | CommandFailure e) {
      var failure =
          e instanceof QuorateException failed ? CommandFailure.of(failed) : (CommandFailure) e;
      if (failure.exitCode() == ExitCode.REFUSED) throw failure;
      throw failure.withContext(
          "",
          "To continue, repeat the command with --resume."
              + (existing == null && reindexer.written() == 0
                  ? " To use other options, first run `quorate collection drop %s`."
                      .formatted(targetName)
                  : ""));
    }
    var others = source.aliases().stream().filter(other -> !other.equals(alias)).toList();
    if (alias != null && !others.isEmpty()) {
      output()
          .note(
              "these aliases still refer to %s: %s"
                  .formatted(source.name(), String.join(", ", others)));
    }
    report(result, CollectionCommand.describe(target), startedAt);
    return ExitCode.OK;
  }

  private void check(CollectionInfo source, @Nullable CollectionInfo target) {
    if (source.name().equals(targetName)) {
      throw usage("SOURCE and TARGET must be different collections");
    }
    if (alias != null && !source.aliases().contains(alias)) {
      throw CommandFailure.refused(
          "%1$s is not an alias of %2$s; run `quorate collection alias %1$s %2$s`, and make your applications use it before you reindex"
              .formatted(alias, source.name()));
    }
    if (target != null && !target.aliases().isEmpty()) {
      throw CommandFailure.refused(
          "collection %s is in use through the alias %s; choose another TARGET"
              .formatted(target.name(), target.aliases().getFirst()));
    }
    if (target != null && target.documents() > 0 && hasOwnVectors(target, source)) {
      throw CommandFailure.refused(
          "collection %s has no embedder, so its vectors would be replaced with those of %s; choose another TARGET, or switch the alias without copying"
              .formatted(targetName, source.name()));
    }
    if (target != null && target.documents() > 0 && !resume) {
      throw CommandFailure.refused(
          "collection %s already has %s; pass --resume to make them equal to those of %s, or choose another TARGET"
              .formatted(
                  targetName, PluralFormatter.of(target.documents(), "document"), source.name()));
    }
  }

  /**
   * Returns whether the source may be a copy of the target that has not kept the target's vectors.
   */
  private static boolean hasOwnVectors(CollectionInfo target, CollectionInfo source) {
    return target.createRevision() < source.createRevision()
        && target.options().dimension() > 0
        && target.options().embedder().isEmpty()
        && (source.options().dimension() == 0 || source.options().embedder().isPresent());
  }

  private void report(Reindexer.Result result, CollectionInfo target, long startedAt) {
    var seconds = (System.nanoTime() - startedAt) / 1e9;
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("collection", targetName)
                  .add("documents", target.documents())
                  .add("written", result.written())
                  .add("deleted", result.deleted())
                  .add("alias", alias)
                  .add("pause_ms", result.pause().toMillis())
                  .add("seconds", seconds));
      return;
    }
    if (alias != null && result.pause().isZero()) {
      output()
          .line(
              "alias %s already refers to %s; nothing was compared or copied"
                  .formatted(alias, targetName));
      return;
    }
    output()
        .line(
            "%s has %s: %,d written and %,d deleted in %.1f s"
                .formatted(
                    targetName,
                    PluralFormatter.of(target.documents(), "document"),
                    result.written(),
                    result.deleted(),
                    seconds));
    if (alias == null) {
      output().note("later changes are not copied; repeat the command with --resume to copy them");

    } else {
      output()
          .line(
              "alias %s refers to %s; writes paused for %,d ms"
                  .formatted(alias, targetName, result.pause().toMillis()));
    }
  }
}
