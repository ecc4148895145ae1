package io.quorate.server.request.read;

import io.quorate.command.Bytes;
import io.quorate.kv.RangeScanPage;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.proto.v1.ScanPage;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestMemoryLimiter;

/**
 * Reads the first page of a scan, after waiting until this node satisfies the requested consistency
 * level. If the client asked to keep the snapshot open, later pages are read from that snapshot
 * without waiting.
 */
abstract class FirstPageScan<T> implements ReadOperation<RangeScanPage, T> {
  final ScanRange range;
  private final Bytes from;
  private final ScanCursorTable cursors;
  private final RequestMemoryLimiter.Reservation memory;

  private FirstPageScan(
      ScanRange range,
      Bytes from,
      ScanCursorTable cursors,
      RequestMemoryLimiter.Reservation memory) {
    this.memory = memory;
    this.range = range;
    this.from = from;
    this.cursors = cursors;
  }

  @Override
  public boolean isLongRunning() {
    return true;
  }

  @Override
  public RangeScanPage read(ReadViewHandle handle) {
    return range.read(handle.view().metered(memory::grow), from);
  }

  ScanCursorTable.Pin pin(ReadViewHandle handle, ResponseHeader header) {
    ScanCursorTable.Pin pin = cursors.pin(handle.view(), handle.generation(), header);
    handle.keep();
    return pin;
  }

  /**
   * Reads one page of a scan for the {@code Kv.Read} RPC. If the scan does not pin a snapshot, each
   * page is read from the latest state and has its own response header.
   */
  static final class OfRead extends FirstPageScan<ReadReply> {
    private final boolean pinned;

    OfRead(
        ScanRange range,
        Bytes from,
        boolean pinned,
        ScanCursorTable cursors,
        RequestMemoryLimiter.Reservation memory) {
      super(range, from, cursors, memory);
      this.pinned = pinned;
    }

    @Override
    public ReadReply finish(RangeScanPage slice, ReadViewHandle handle, ResponseHeader header) {
      ScanPage.Builder page = ScanRange.page(slice);
      if (!slice.resume().isEmpty()) {
        PageToken next =
            pinned
                ? pin(handle, header).token(range, slice.resume())
                : PageToken.unpinned(range, slice.resume());
        page.setNextPage(next.encode());
      }
      return ReadReply.newBuilder().setScan(page).setHeader(header).build();
    }
  }

  /** Reads the first page for the streaming {@code Kv.Scan} RPC. */
  static final class OfStream extends FirstPageScan<ReadApi.PinnedScan> {
    private final ReadErrorMapper failures;

    OfStream(
        ScanRange range,
        ScanCursorTable cursors,
        ReadErrorMapper failures,
        RequestMemoryLimiter.Reservation memory) {
      super(range, range.start(), cursors, memory);
      this.failures = failures;
    }

    @Override
    public ReadApi.PinnedScan finish(
        RangeScanPage slice, ReadViewHandle handle, ResponseHeader header) {
      return slice.resume().isEmpty() || slice.records().size() == range.limit()
          ? new StreamedScan(range, slice, header, null, failures)
          : new StreamedScan(range, slice, header, pin(handle, header), failures);
    }
  }
}
