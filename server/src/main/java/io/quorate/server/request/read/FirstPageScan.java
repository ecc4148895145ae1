package io.quorate.server.request.read;

import io.quorate.command.Bytes;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.proto.v1.ScanPage;
import io.quorate.server.api.Caller;

/**
 * Reads the first page of a scan, after waiting until this node satisfies the requested consistency
 * level. If the client asked to keep the snapshot open, later pages are read from that snapshot
 * without waiting. Otherwise, each page is read from the latest state with its own response header.
 */
record FirstPageScan(
    ScanRange range, Bytes from, boolean pinned, ScanCursorTable cursors, Caller owner)
    implements ReadOperation<ScanRange.Slice, ReadReply> {
  @Override
  public boolean isLongRunning() {
    return true;
  }

  @Override
  public ScanRange.Slice read(ReadViewHandle handle) {
    return range.read(handle.metered(), from);
  }

  private ScanCursorTable.Pin pin(ReadViewHandle handle, ResponseHeader header) {
    ScanCursorTable.Pin pin = cursors.pin(handle.view(), handle.generation(), header, owner);
    handle.keep();
    return pin;
  }

  @Override
  public ReadReply finish(ScanRange.Slice slice, ReadViewHandle handle, ResponseHeader header) {
    ScanPage.Builder page = slice.page();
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
