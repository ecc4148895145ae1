package io.quorate.cli.bench;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code quorate bench put}, a write-only benchmark. */
@Command(
    name = "put",
    description = {
      "Writes random values and measures throughput and latency.",
      "Keys are numbered from bench/0000000000. They are deleted afterward unless --keep is given"
          + " or they all existed before the run.",
      "Press Ctrl-C to stop early and print partial results.",
      "Exit codes: 0 if the run completed, 1 if it was interrupted, 4 if the cluster stopped"
          + " responding. Individual request errors are reported but do not affect the exit code."
    },
    footer = {
      "",
      "Examples:",
      "  quorate bench put --clients 64 --seconds 60",
      "  quorate bench put --clients 256 --connections 256 --value-size 1024 -o json",
      "  quorate bench put --rate 2000"
    })
final class BenchPutCommand extends BenchSubcommand {
  @Mixin private BenchWriteOptions writes = new BenchWriteOptions();

  @Override
  Workload workload() {
    return new Workload("put", 0, writes, new BenchReadOptions());
  }
}
