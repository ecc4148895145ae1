package io.quorate.cli.bench;

import io.quorate.cli.Subcommand;
import picocli.CommandLine.Mixin;

/** The base class of the benchmark commands, which differ only in their workload. */
abstract class BenchSubcommand extends Subcommand {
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
