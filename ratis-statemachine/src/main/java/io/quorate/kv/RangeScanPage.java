package io.quorate.kv;

import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import java.util.List;

/**
 * A page of records from a range scan, in the order of the scan.
 *
 * @param omittedBytes the size of each value if the scan omitted the values, and otherwise empty
 * @param resume the first key of the next page, or empty if the range is exhausted
 */
public record RangeScanPage(List<KeyValue> records, List<Integer> omittedBytes, Bytes resume) {
  public RangeScanPage {
    records = List.copyOf(records);
  }
}
