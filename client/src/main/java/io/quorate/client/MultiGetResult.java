package io.quorate.client;

import java.util.List;
import java.util.Optional;

/**
 * Reports the result of reading several keys from one snapshot. Immutable.
 *
 * @param kvs the records in the order of the requested keys; the optional is empty for a missing
 *     key
 * @param header the response header, which identifies the node that served the read and how fresh
 *     its data was
 */
public record MultiGetResult(List<Optional<KeyValue>> kvs, ResponseHeader header) {
  /** Creates a result, copying the list of records. */
  public MultiGetResult {
    kvs = List.copyOf(kvs);
  }
}
