package io.quorate.client.internal;

import io.quorate.client.ErrorCode;
import io.quorate.client.ErrorDetails;
import io.quorate.client.KeyValue;
import io.quorate.client.Outcome;
import io.quorate.client.PageExpiredException;
import io.quorate.client.QuorateException;
import io.quorate.client.ResponseHeader;
import io.quorate.client.ScanCursor;
import io.quorate.client.ScanOptions;
import io.quorate.client.ScanPage;
import io.quorate.client.UnavailableException;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over a scan page by page. Each page is an ordinary read with the usual retries. The next
 * page is prefetched when the current one is consumed, so at most two pages are in memory. The node
 * that served the first page holds the scan's snapshot. Not thread-safe.
 */
final class ScanCursorImpl implements ScanCursor {
  private static final int PAGE_BYTES = 1 << 20;
  private static final int MIN_PAGE_BYTES = 32 << 10;

  /** The memory budget shared by the pages of all open scans of a client. */
  private static final long MEMORY_BYTES = Runtime.getRuntime().maxMemory() / 8;

  private final ClientContext context;
  private final KvCalls kv;
  private final CallOptions callOptions;
  private final ScanOptions options;
  private final ArrayDeque<KeyValue> pairs = new ArrayDeque<>();
  private ClientContext.@Nullable Pending<ScanPage> prefetch;

  /**
   * The continuation token of the next page to request, or null for the first page. Used only when
   * that page is not already being prefetched.
   */
  private @Nullable PageToken next;

  private @Nullable QuorateException failure;
  private @Nullable ResponseHeader header;
  private boolean iterated;
  private boolean finished;

  /**
   * The number of key-value pairs left before the scan's limit is reached; 0 if the scan has no
   * limit.
   */
  private int remaining;

  ScanCursorImpl(ClientContext context, KvCalls kv, CallOptions callOptions, ScanOptions options) {
    this.context = context;
    this.kv = kv;
    this.callOptions = callOptions;
    this.options = options;
    remaining = options.limit();
    context.openScans.incrementAndGet();
  }

  @Override
  public Iterator<KeyValue> iterator() {
    if (iterated) {
      throw new IllegalStateException("a scan cursor can be iterated only once; start a new scan");
    }
    iterated = true;
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        while (pairs.isEmpty() && !finished) {
          fetch();
        }
        if (pairs.isEmpty() && failure != null) {
          // Throw instead of returning false, so that a failed scan does not appear complete.
          throw failure;
        }
        return !pairs.isEmpty();
      }

      @Override
      public KeyValue next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        return pairs.removeFirst();
      }
    };
  }

  @Override
  public ResponseHeader header() {
    while (header == null && !finished) {
      fetch();
    }
    var known = header;
    if (known == null) {
      throw new IllegalStateException("the scan was closed before its first page arrived");
    }
    return known;
  }

  /** Blocks until the next page has arrived, and prefetches the page after it. */
  private void fetch() {
    ScanPage page;
    try {
      var pending = prefetch == null ? requestPage(next) : prefetch;
      prefetch = null;
      page = pending.await();
    } catch (QuorateException failed) {
      finish();
      failure =
          header != null && failed instanceof UnavailableException ? snapshotLost(failed) : failed;
      throw failure;
    }
    if (header == null) {
      header = page.header();
      context.token.observe(page.header().token());
    }
    pairs.addAll(page.kvs());
    var limited = options.limit() > 0;
    remaining -= limited ? page.kvs().size() : 0;
    next = page.next().map(PageToken::parse).orElse(null);
    if (next == null) {
      finish();
    } else if (limited && remaining <= 0) {
      finish();
      kv.release(callOptions, options, next);
    } else {
      try {
        prefetch = requestPage(next);
      } catch (QuorateException e) {
        // Ignore the failed prefetch. The page is requested again when the caller needs it.
        prefetch = null;
      }
    }
  }

  private ClientContext.Pending<ScanPage> requestPage(@Nullable PageToken page) {
    var share = MEMORY_BYTES / 2 / Math.max(1, context.openScans.get());
    var preferred = options.pageBytes() == 0 ? PAGE_BYTES : options.pageBytes();
    var bytes = (int) Math.min(preferred, Math.max(MIN_PAGE_BYTES, share));
    var pageOptions = options.withPageBytes(bytes).withLimit(remaining);
    return context.begin(
        callOptions.timeout(),
        options.start().size(),
        scope -> kv.scanPage(callOptions, pageOptions, page, scope));
  }

  private static QuorateException snapshotLost(QuorateException failed) {
    return new PageExpiredException(
        new ErrorDetails(
            ErrorCode.PAGE_EXPIRED,
            Outcome.NOT_APPLIED,
            "the node that holds the scan's snapshot is unavailable; restart the scan: "
                + failed.getMessage(),
            true,
            Optional.empty(),
            failed.node(),
            failed.attempts(),
            Optional.empty(),
            failed));
  }

  private void finish() {
    if (!finished) {
      finished = true;
      context.openScans.decrementAndGet();
    }
  }

  @Override
  public void close() {
    finish();
    pairs.clear();
    var pending = prefetch;
    prefetch = null;
    if (pending != null) {
      var unused =
          pending
              .result()
              .thenAccept(
                  page ->
                      page.next()
                          .map(PageToken::parse)
                          .ifPresent(next -> kv.release(callOptions, options, next)));
    }
  }
}
