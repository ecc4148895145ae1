package io.quorate.cli.data;

import io.quorate.client.DocumentCollection;
import io.quorate.client.Kv;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteInfo;
import picocli.CommandLine.Option;

/**
 * The write concern option shared by all write commands. Also formats write acknowledgments for
 * output.
 */
final class WriteOptions {
  @Option(
      names = "--concern",
      converter = OptionConverters.Concern.class,
      paramLabel = "CONCERN",
      description = {
        "Write concern: local (or primary), majority, committed, all, or a number of members.",
        "The default is the write quorum of the cluster's mode: a majority, or the number of"
            + " members that the primary waits for. committed is like the default, but never"
            + " acknowledges a write before it is committed.",
        "Append :applied to also wait until those members have applied the write."
      })
  private WriteConcern concern = WriteConcern.DEFAULT;

  WriteConcern concern() {
    return concern;
  }

  Kv applyTo(Kv kv) {
    return kv.withWriteConcern(concern);
  }

  Kv applyCommittedTo(Kv kv) {
    return kv.withWriteConcern(importConcern());
  }

  /**
   * Returns a concern that waits until writes are committed, unless the user chose another one. A
   * resumed import skips acknowledged writes, and an uncommitted write can be lost in a failover.
   */
  WriteConcern importConcern() {
    return concern.equals(WriteConcern.DEFAULT) ? WriteConcern.COMMITTED : concern;
  }

  DocumentCollection applyTo(DocumentCollection collection) {
    return collection.withWriteConcern(concern);
  }

  /** Formats an acknowledgment, such as {@code replicated to n1, n2 (majority)}. */
  static String text(WriteInfo write) {
    return "replicated to "
        + String.join(", ", write.acknowledgedBy())
        + " ("
        + write.concern()
        + ")";
  }
}
