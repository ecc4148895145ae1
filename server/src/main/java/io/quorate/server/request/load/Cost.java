package io.quorate.server.request.load;

import io.quorate.proto.v1.LoadFigures;

/** The cost of one request, with the fields of {@link LoadFigures}. */
record Cost(long requests, long bytes, long nanos, long scanned, long refused) {
  static final Cost ZERO = new Cost(0, 0, 0, 0);
  static final Cost REFUSED = new Cost(1, 0, 0, 0, 1);

  Cost(long requests, long bytes, long nanos, long scanned) {
    this(requests, bytes, nanos, scanned, 0);
  }

  /** Returns the share of each of a request's targets. */
  Cost dividedAmong(int targets) {
    return targets <= 1
        ? this
        : new Cost(requests, bytes / targets, nanos / targets, scanned / targets, refused);
  }

  Cost plus(Cost other) {
    return new Cost(
        requests + other.requests,
        bytes + other.bytes,
        nanos + other.nanos,
        scanned + other.scanned,
        refused + other.refused);
  }

  LoadFigures toProto() {
    return LoadFigures.newBuilder()
        .setRequests(requests)
        .setBytes(bytes)
        .setExecutionMicros(nanos / 1000)
        .setScanned(scanned)
        .setRefused(refused)
        .build();
  }
}
