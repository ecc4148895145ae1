package io.quorate.cli.data;

import io.quorate.client.ResponseHeader;
import io.quorate.json.Json;
import java.time.Duration;

/** Converts the response header of a read to JSON. */
final class ResponseHeaderJson {
  private ResponseHeaderJson() {}

  static Json.Fields of(ResponseHeader header) {
    return Json.fields()
        .add("node", header.node())
        .add("role", header.role())
        .add("epoch", header.epoch())
        .add("term", header.term())
        .add("applied_index", header.appliedIndex())
        .add("revision", Long.toString(header.revision()))
        .add("read_index", header.readIndex().orElse(0))
        .add("method", header.method())
        .add("staleness_ms", header.staleness().map(Duration::toMillis).orElse(-1L))
        .add("token", header.token().toString());
  }
}
