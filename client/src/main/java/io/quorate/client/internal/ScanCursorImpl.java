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
 * A scan, page by page: reads like any other, retried alike. The next page is asked for when one is
 * taken, so at most two are here. The state that is scanned is pinned by the node that answered the
 * first page.
 */
final class ScanCursorImpl implements ScanCursor {
  private static final int PAGE_BYTES = 1 << 20;
  private static final int LEAST_PAGE_BYTES = 32 << 10;

  /** What the pages of all open scans of a client may take. */
  private static final long MEMORY_BYTES = Runtime.getRuntime().maxMemory() / 8;

  private final ClientContext core;
  private final KvCalls kv;
  private final CallOptions view;
  private final ScanOptions options;
  private final ArrayDeque<KeyValue> pairs = new ArrayDeque<>();
  private ClientContext.@Nullable Pending<ScanPage> asked;

  /** To be asked for when no page is on its way; null = the first one. */
  private @Nullable PageToken next;

  private @Nullable QuorateException failure;
  private @Nullable ResponseHeader evidence;
  private boolean iterated;
  private boolean finished;

  /** Of the options' limit; 0 = no limit. */
  private int remaining;

  ScanCursorImpl(ClientContext core, KvCalls kv, CallOptions view, ScanOptions options) {
    this.core = core;
    this.kv = kv;
    this.view = view;
    this.options = options;
    remaining = options.limit();
    core.scans.incrementAndGet();
  }

  @Override
  public Iterator<KeyValue> iterator() {
    if (iterated) {
      throw new IllegalStateException("a scan is read once; start another");
    }
    iterated = true;
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        while (pairs.isEmpty() && !finished) {
          fetch();
        }
        if (pairs.isEmpty() && failure != null) {
          throw failure; // again: a scan that failed must not look complete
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
  public ResponseHeader evidence() {
    while (evidence == null && !finished) {
      fetch();
    }
    var known = evidence;
    if (known == null) {
      throw new IllegalStateException("the scan was closed before its first page came");
    }
    return known;
  }

  /** Waits for one page. */
  private void fetch() {
    ScanPage page;
    try {
      var coming = asked == null ? ask(next) : asked;
      asked = null;
      page = coming.await();
    } catch (QuorateException failed) {
      finish();
      failure = evidence != null && failed instanceof UnavailableException ? lost(failed) : failed;
      throw failure;
    }
    if (evidence == null) {
      evidence = page.evidence();
      core.token.saw(page.evidence().token());
    }
    pairs.addAll(page.kvs());
    var limited = options.limit() > 0;
    remaining -= limited ? page.kvs().size() : 0;
    next = page.next().map(PageToken::parse).orElse(null);
    if (next == null) {
      finish();
    } else if (limited && remaining <= 0) {
      finish();
      kv.release(view, options, next);
    } else {
      try {
        asked = ask(next);
      } catch (QuorateException notNow) {
        asked = null; // it is asked for when it is needed
      }
    }
  }

  private ClientContext.Pending<ScanPage> ask(@Nullable PageToken page) {
    var share = MEMORY_BYTES / 2 / Math.max(1, core.scans.get());
    var wanted = options.pageBytes() == 0 ? PAGE_BYTES : options.pageBytes();
    var bytes = (int) Math.min(wanted, Math.max(LEAST_PAGE_BYTES, share));
    var part = options.withPageBytes(bytes).withLimit(remaining);
    return core.begin(
        view.timeout(), options.start().size(), scope -> kv.scanPage(view, part, page, scope));
  }

  private static QuorateException lost(QuorateException failed) {
    return new PageExpiredException(
        new ErrorDetails(
            ErrorCode.PAGE_EXPIRED,
            Outcome.NOT_APPLIED,
            "the node that pinned the scanned state was lost; scan again: " + failed.getMessage(),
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
      core.scans.decrementAndGet();
    }
  }

  @Override
  public void close() {
    finish();
    pairs.clear();
    var coming = asked;
    asked = null;
    if (coming != null) {
      var unused =
          coming
              .result()
              .thenAccept(
                  page ->
                      page.next()
                          .map(PageToken::parse)
                          .ifPresent(next -> kv.release(view, options, next)));
    }
  }
}
