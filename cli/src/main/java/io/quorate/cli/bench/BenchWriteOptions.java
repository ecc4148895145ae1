package io.quorate.cli.bench;

import io.quorate.client.AsyncKv;
import io.quorate.client.WriteConcern;
import picocli.CommandLine.Option;

/** The option of the puts of a load. */
final class BenchWriteOptions {
  @Option(
      names = "--concern",
      paramLabel = "CONCERN",
      description = "What a put waits for, as of `kv put` (default: what the mode demands).")
  private String concern = WriteConcern.DEFAULT.toString();

  /** Throws {@link IllegalArgumentException} when there is no such concern. */
  WriteConcern concern() {
    return WriteConcern.parse(concern);
  }

  AsyncKv of(AsyncKv kv) {
    return kv.withWriteConcern(concern());
  }
}
