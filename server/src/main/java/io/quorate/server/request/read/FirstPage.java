package io.quorate.server.request.read;

import io.quorate.command.Bytes;
import io.quorate.kv.ScanSlice;
import io.quorate.proto.v1.Evidence;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ScanPage;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestMemory;

/**
 * The part of a scan that waits for its basis: the first page. What follows is of the same state
 * when it is pinned.
 */
abstract class FirstPage<T> implements ReadOperation<ScanSlice, T> {
  final ScanRange range;
  private final Bytes from;
  private final CursorTable pages;
  private final RequestMemory.Reservation memory;

  private FirstPage(
      ScanRange range, Bytes from, CursorTable pages, RequestMemory.Reservation memory) {
    this.memory = memory;
    this.range = range;
    this.from = from;
    this.pages = pages;
  }

  @Override
  public boolean isLong() {
    return true;
  }

  @Override
  public ScanSlice read(ViewHandle taken) {
    return range.read(taken.view().metered(memory::grow), from);
  }

  CursorTable.Pin pin(ViewHandle taken, Evidence evidence) {
    CursorTable.Pin pin = pages.pin(taken.view(), taken.generation(), evidence);
    taken.keep();
    return pin;
  }

  /**
   * One page of Kv.Read. Unpinned, the next one is of the state that there is then: its own
   * evidence says which.
   */
  static final class OfRead extends FirstPage<ReadReply> {
    private final boolean pinned;

    OfRead(
        ScanRange range,
        Bytes from,
        boolean pinned,
        CursorTable pages,
        RequestMemory.Reservation memory) {
      super(range, from, pages, memory);
      this.pinned = pinned;
    }

    @Override
    public ReadReply finish(ScanSlice slice, ViewHandle taken, Evidence evidence) {
      ScanPage.Builder page = ScanRange.page(slice);
      if (!slice.resume().isEmpty()) {
        PageToken next =
            pinned
                ? pin(taken, evidence).token(range, slice.resume())
                : PageToken.unpinned(range, slice.resume());
        page.setNextPage(next.encode());
      }
      return ReadReply.newBuilder().setScan(page).setEvidence(evidence).build();
    }
  }

  /** The beginning of Kv.Scan. */
  static final class OfStream extends FirstPage<ReadApi.PinnedScan> {
    private final ReadFailures failures;

    OfStream(
        ScanRange range,
        CursorTable pages,
        ReadFailures failures,
        RequestMemory.Reservation memory) {
      super(range, range.start(), pages, memory);
      this.failures = failures;
    }

    @Override
    public ReadApi.PinnedScan finish(ScanSlice slice, ViewHandle taken, Evidence evidence) {
      return slice.resume().isEmpty() || slice.records().size() == range.limit()
          ? new StreamedScan(range, slice, evidence, null, failures)
          : new StreamedScan(range, slice, evidence, pin(taken, evidence), failures);
    }
  }
}
