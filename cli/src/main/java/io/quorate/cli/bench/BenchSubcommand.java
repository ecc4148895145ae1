package io.quorate.cli.bench;

import io.quorate.cli.Subcommand;
import picocli.CommandLine.Mixin;

/** A load; the verbs differ in what it consists of. */
abstract class BenchSubcommand extends Subcommand {
  @Mixin private LoadOptions options = new LoadOptions();

  /** What the load consists of. */
  abstract Workload workload();

  @Override
  public final Integer call() throws InterruptedException {
    return new BenchRun(order(), terminal(), output()).run();
  }

  private BenchConfig order() {
    try {
      return options.order(workload(), root().timeout(), root().endpoints());
    } catch (IllegalArgumentException e) {
      throw usage(String.valueOf(e.getMessage()));
    }
  }
}
