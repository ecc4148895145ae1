package io.quorate.cli.bench;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code quorate bench get}, a read-only benchmark. */
@Command(
    name = "get",
    description = {
      "Reads random keys and measures throughput and latency.",
      "Keys are numbered from bench/0000000000. They are loaded first unless they all exist with"
          + " the requested value size. Loaded keys are deleted afterward unless --keep is given.",
      "Press Ctrl-C to stop early and print partial results.",
      "Exit codes: 0 if the run completed, 1 if it was interrupted, 4 if the cluster stopped"
          + " responding. Individual request errors are reported but do not affect the exit code."
    },
    footer = {
      "",
      "Examples:",
      "  quorate bench get --clients 64 --seconds 60",
      "  quorate bench get --read-consistency eventual --read-from nearest --keep"
    })
final class BenchGetCommand extends BenchSubcommand {
  @Mixin private BenchReadOptions reads = new BenchReadOptions();

  @Override
  Workload workload() {
    return new Workload("get", 1, new BenchWriteOptions(), reads);
  }
}
