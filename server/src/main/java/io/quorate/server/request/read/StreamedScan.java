package io.quorate.server.request.read;

import io.quorate.kv.RangeScanPage;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.proto.v1.ScanPage;
import io.quorate.server.api.ReadApi;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Streams a key range from one pinned snapshot. Each page carries a continuation token that does
 * not depend on the snapshot, so a client whose stream breaks can resume the scan on the latest
 * data.
 */
final class StreamedScan implements ReadApi.PinnedScan {
  private final ScanRange range;
  private final ResponseHeader header;
  private final ScanCursorTable.@Nullable Pin pin;
  private final ReadErrorMapper failures;
  // This flag is true until next() has returned the first page, which was read in advance.
  private boolean first = true;
  private RangeScanPage last;
  private int remaining;

  /**
   * Creates a scan whose first page has already been read.
   *
   * @param pin the pinned snapshot, or null if the first page is also the last
   */
  StreamedScan(
      ScanRange range,
      RangeScanPage firstPage,
      ResponseHeader header,
      ScanCursorTable.@Nullable Pin pin,
      ReadErrorMapper failures) {
    this.range = range;
    this.header = header;
    this.pin = pin;
    this.failures = failures;
    this.last = firstPage;
    this.remaining = range.limit();
  }

  @Override
  public ScanPage next() {
    if (!first) {
      checkNotEnded();
      last = failures.translate(this::readNextPage);
    }
    first = false;
    remaining -= last.records().size();
    ScanPage.Builder page = ScanRange.page(last).setHeader(header);
    if (isLast()) {
      close();
    } else {
      page.setNextPage(PageToken.unpinned(range, last.resume()).encode());
    }
    return page.build();
  }

  private void checkNotEnded() {
    if (isLast()) {
      throw new IllegalStateException("the scan has ended");
    }
  }

  private RangeScanPage readNextPage() {
    ScanCursorTable.Pin pinned =
        Objects.requireNonNull(pin, "the scan has no more pages after the first");
    return pinned.read(view -> range.read(view, last.resume(), Math.max(0, remaining)));
  }

  private boolean isLast() {
    return last.resume().isEmpty() || (range.limit() > 0 && remaining <= 0);
  }

  @Override
  public void close() {
    if (pin != null) {
      pin.close();
    }
  }
}
