package io.quorate.cli.bench;

import io.quorate.client.AsyncKv;
import io.quorate.client.WriteConcern;
import picocli.CommandLine.Option;

/** The write options of a benchmark. */
final class BenchWriteOptions {
  @Option(
      names = "--concern",
      paramLabel = "CONCERN",
      description = "Write concern, as for `kv put` (default: determined by the replication mode).")
  private String concern = WriteConcern.DEFAULT.toString();

  /**
   * Returns the selected write concern.
   *
   * @throws IllegalArgumentException if the write concern is invalid
   */
  WriteConcern concern() {
    return WriteConcern.parse(concern);
  }

  AsyncKv applyTo(AsyncKv kv) {
    return kv.withWriteConcern(concern());
  }
}
