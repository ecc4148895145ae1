package io.quorate.client;

import java.util.List;
import java.util.Optional;

/**
 * Holds one page of a scan. Immutable.
 *
 * @param kvs the records, in the order of the scan
 * @param next the token for the next page of the same snapshot; empty on the last page. The token
 *     is valid only on the node that issued it, for {@code reads.cursor_timeout} (60 seconds by
 *     default).
 * @param header the response header, which identifies the node that served the read and how fresh
 *     its data was
 */
public record ScanPage(List<KeyValue> kvs, Optional<String> next, ResponseHeader header) {
  /** Creates a page, copying the list of records. */
  public ScanPage {
    kvs = List.copyOf(kvs);
  }
}
