package io.quorate.cli.bench;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code quorate bench mixed}, a benchmark of both reads and writes. */
@Command(
    name = "mixed",
    description = {
      "Reads and writes random keys and measures throughput and latency, overall and by operation.",
      "Keys are numbered from bench/0000000000. They are loaded first unless they all exist with"
          + " the requested value size. Loaded keys are deleted afterward unless --keep is given.",
      "Press Ctrl-C to stop early and print partial results.",
      "Exit codes: 0 if the run completed, 1 if it was interrupted, 4 if the cluster stopped"
          + " responding. Individual request errors are reported but do not affect the exit code."
    },
    footer = {
      "",
      "Examples:",
      "  quorate bench mixed --clients 64 --seconds 60",
      "  quorate bench mixed --read-share 0.95 --rate 5000 -o json"
    })
final class BenchMixedCommand extends BenchSubcommand {
  @Mixin private BenchWriteOptions writes = new BenchWriteOptions();
  @Mixin private BenchReadOptions reads = new BenchReadOptions();

  @Option(
      names = "--read-share",
      paramLabel = "FRACTION",
      description = "Fraction of operations that are gets, from 0 to 1 (default: 0.5).")
  private double readShare = 0.5;

  @Override
  Workload workload() {
    if (!(readShare >= 0 && readShare <= 1)) {
      throw usage("--read-share must be between 0 and 1; found " + readShare);
    }
    return new Workload("mixed", readShare, writes, reads);
  }
}
