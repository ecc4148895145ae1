package io.quorate.client;

import java.util.List;
import java.util.Optional;

/** Holds one page of a scan. Immutable. */
public interface ScanPage {
  /** Returns the records, in the order of the scan. */
  List<KeyValue> kvs();

  /**
   * Returns the token for the next page of the same snapshot; empty on the last page. The token is
   * valid only on the node that issued it, for {@code reads.cursor_timeout} (60 seconds by
   * default).
   */
  Optional<String> next();

  /** Returns the header, which identifies the serving node and the freshness of its data. */
  ResponseHeader header();
}
