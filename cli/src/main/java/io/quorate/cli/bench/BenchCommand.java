package io.quorate.cli.bench;

import io.quorate.cli.CommandGroup;
import io.quorate.cli.Subcommand;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Groups the {@code quorate bench} commands, which measure throughput and latency under load. */
@Command(
    name = "bench",
    description = "Generates load on the cluster and measures throughput and latency.",
    subcommands = {
      BenchCommand.BenchPutCommand.class,
      BenchCommand.BenchGetCommand.class,
      BenchCommand.BenchMixedCommand.class
    })
public final class BenchCommand extends CommandGroup {

  private static final String LOADING =
      "Keys are numbered from bench/0000000000. They are loaded first unless they all exist with"
          + " the requested value size. Loaded keys are deleted afterward unless --keep is given.";

  private static final String INTERRUPT = "Press Ctrl-C to stop early and print partial results.";

  private static final String EXIT_CODES =
      "Exit codes: 0 if the run completed, 1 if it was interrupted, 4 if the cluster stopped"
          + " responding. Individual request errors are reported but do not affect the exit code.";

  /** The base class of the benchmark commands, which differ only in their workload. */
  abstract static class BenchSubcommand extends Subcommand {
    @Mixin private BenchLoadOptions options = new BenchLoadOptions();

    /** Returns the mix of operations that this command runs. */
    abstract Workload workload();

    @Override
    public final Integer call() throws InterruptedException {
      return new BenchRun(config(), terminal(), output()).run(root().clientBuilder());
    }

    private BenchConfig config() {
      try {
        return options.config(workload(), root().timeout(), root().endpoints());
      } catch (IllegalArgumentException e) {
        throw usage(String.valueOf(e.getMessage()));
      }
    }
  }

  @Command(
      name = "put",
      description = {
        "Writes random values and measures throughput and latency.",
        "Keys are numbered from bench/0000000000. They are deleted afterward unless --keep is given"
            + " or they all existed before the run.",
        INTERRUPT,
        EXIT_CODES
      },
      footer = {
        "",
        "Examples:",
        "  quorate bench put --clients 64 --seconds 60",
        "  quorate bench put --clients 256 --connections 256 --value-size 1024 -o json",
        "  quorate bench put --rate 2000"
      })
  static final class BenchPutCommand extends BenchSubcommand {
    @Mixin private BenchWriteOptions writes = new BenchWriteOptions();

    @Override
    Workload workload() {
      return new Workload("put", 0, writes, new BenchReadOptions());
    }
  }

  @Command(
      name = "get",
      description = {
        "Reads random keys and measures throughput and latency.",
        LOADING,
        INTERRUPT,
        EXIT_CODES
      },
      footer = {
        "",
        "Examples:",
        "  quorate bench get --clients 64 --seconds 60",
        "  quorate bench get --consistency eventual --preference nearest --keep"
      })
  static final class BenchGetCommand extends BenchSubcommand {
    @Mixin private BenchReadOptions reads = new BenchReadOptions();

    @Override
    Workload workload() {
      return new Workload("get", 1, new BenchWriteOptions(), reads);
    }
  }

  @Command(
      name = "mixed",
      description = {
        "Reads and writes random keys and measures throughput and latency, overall and by"
            + " operation.",
        LOADING,
        INTERRUPT,
        EXIT_CODES
      },
      footer = {
        "",
        "Examples:",
        "  quorate bench mixed --clients 64 --seconds 60",
        "  quorate bench mixed --read-share 0.95 --rate 5000 -o json"
      })
  static final class BenchMixedCommand extends BenchSubcommand {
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
}
