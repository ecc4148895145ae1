package io.quorate.cli.bench;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Terminal;
import io.quorate.cli.output.Output;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.client.QuorateException;
import io.quorate.harness.load.KeyPreloader;
import io.quorate.harness.load.KeyPreloader.Loaded;
import io.quorate.harness.load.LoadReport;
import io.quorate.harness.load.LoadRun;
import io.quorate.harness.load.PerSecondSample;
import io.quorate.harness.load.QuorateLoadTarget;
import io.quorate.harness.load.ReportJson;
import io.quorate.harness.load.ReportText;
import io.quorate.json.Json;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/**
 * Runs one benchmark against a cluster: loads the keys if needed, measures, prints the results and
 * deletes the keys.
 */
final class BenchRun {
  private final BenchConfig config;
  private final Terminal terminal;
  private final Output output;

  BenchRun(BenchConfig config, Terminal terminal, Output output) {
    this.config = config;
    this.terminal = terminal;
    this.output = output;
  }

  /** Runs the benchmark, prints the results and returns the exit code. */
  int run(QuorateClientBuilder builder) throws InterruptedException {
    try (var shutdown = new ShutdownHandler();
        var clients = BenchClients.open(config, builder);
        var keys = new BenchKeys(clients.first().kv(), config, shutdown, output::note)) {
      clients.connect(shutdown::isRequested);
      var targets = clients.targets(config.workload());
      var loaded =
          config.reads() && !keys.areComplete()
              ? Optional.of(load(targets, shutdown))
              : Optional.<Loaded>empty();
      output.note(config.title());
      var run = LoadRun.of(config.plan(), config.schedule(), targets, config.times());
      var report = run.run(shutdown.requested(), this::progress);
      print(report, loaded);
      return exitCode(report);
    }
  }

  private Loaded load(List<QuorateLoadTarget> targets, ShutdownHandler shutdown) {
    output.note("loading %,d keys".formatted(config.plan().keys().count()));
    try {
      var loaded = KeyPreloader.load(config.plan(), targets, shutdown::isRequested);
      output.note(text(loaded));
      return loaded;
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof QuorateException failure)) throw e;
      throw CommandFailure.of(failure)
          .withContext("failed to load the keys: ", "The benchmark was not run.");
    }
  }

  private static String text(Loaded loaded) {
    return "loaded %,d keys in %.1f s: %,.0f keys/s"
        .formatted(loaded.keys(), loaded.seconds(), loaded.keysPerSecond());
  }

  private void progress(PerSecondSample second) {
    if (terminal.interactive()) output.note(ReportText.progress(second));
  }

  private void print(LoadReport report, Optional<Loaded> loaded) {
    if (!output.json()) {
      output.text(ReportText.of(report));
      return;
    }
    output.document(
        ReportJson.of(report)
            .add("load", loaded.map(BenchRun::json).orElse(null))
            .add("parameters", config.parameters()));
  }

  private static Json.Fields json(Loaded loaded) {
    return Json.fields()
        .add("keys", loaded.keys())
        .add("seconds", loaded.seconds())
        .add("keys_per_second", Math.round(loaded.keysPerSecond()));
  }

  private static int exitCode(LoadReport report) {
    return switch (report.result()) {
      case DONE -> ExitCode.OK;
      case INTERRUPTED -> ExitCode.FAILED;
      case UNRESPONSIVE -> ExitCode.UNKNOWN;
    };
  }
}
