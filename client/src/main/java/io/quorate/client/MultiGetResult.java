package io.quorate.client;

import java.util.List;
import java.util.Optional;

/** Reports the result of reading several keys from one snapshot. Immutable. */
public interface MultiGetResult {
  /** Returns the records in the order of the requested keys, each empty if its key is missing. */
  List<Optional<KeyValue>> kvs();

  /** Returns the header, which identifies the serving node and the freshness of its data. */
  ResponseHeader header();
}
