package io.quorate.cli.data;

import io.quorate.client.DocumentCollection;
import io.quorate.client.Kv;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteInfo;
import io.quorate.json.Json;
import picocli.CommandLine.Option;

/** The option of every write: what it waits for. And how its acknowledgement is shown. */
final class WriteOptions {
  @Option(
      names = "--concern",
      converter = Converters.Concern.class,
      paramLabel = "CONCERN",
      description = {
        "local (or primary), majority, all, or a number of members; by default what the",
        "cluster's mode demands: a majority, or as many members as its primary waits for;",
        "committed is the default without tentative answers;",
        "followed by :applied, the same members have applied it too."
      })
  private WriteConcern concern = WriteConcern.DEFAULT;

  Kv of(Kv kv) {
    return kv.withConcern(concern);
  }

  /** For puts that are counted as done: tentative only if the user has asked for the primary. */
  Kv lastingOf(Kv kv) {
    return kv.withConcern(concern.equals(WriteConcern.DEFAULT) ? WriteConcern.COMMITTED : concern);
  }

  DocumentCollection of(DocumentCollection collection) {
    return collection.withConcern(concern);
  }

  static Json.Fields add(Json.Fields fields, WriteInfo write) {
    return fields
        .add("token", write.token().toString())
        .add("concern", write.concern().toString())
        .add("acknowledged_by", write.acknowledgedBy())
        .add("operation_id", write.operationId().toString())
        .add("duplicate", write.duplicate())
        .add("node", write.node());
  }

  /** {@code held by n1, n2 (majority)}. */
  static String text(WriteInfo write) {
    return "held by " + String.join(", ", write.acknowledgedBy()) + " (" + write.concern() + ")";
  }
}
