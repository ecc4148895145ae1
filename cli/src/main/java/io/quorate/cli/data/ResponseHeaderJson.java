package io.quorate.cli.data;

import io.quorate.client.ResponseHeader;
import io.quorate.json.Json;

/** What a read says of itself, as JSON. */
final class ResponseHeaderJson {
  private ResponseHeaderJson() {}

  static Json.Fields of(ResponseHeader evidence) {
    return Json.fields()
        .add("node", evidence.node())
        .add("role", evidence.role())
        .add("epoch", evidence.epoch())
        .add("term", evidence.term())
        .add("applied_index", evidence.appliedIndex())
        .add("read_index", evidence.readIndex())
        .add("method", evidence.method())
        .add("staleness_ms", evidence.stalenessMs())
        .add("token", evidence.token().toString());
  }
}
