package io.quorate.client.internal;

import io.quorate.client.CollectionInfo;
import io.quorate.client.Document;
import io.quorate.client.DocumentCursor;
import io.quorate.client.ErrorCode;
import io.quorate.client.KeyValue;
import io.quorate.client.Outcome;
import io.quorate.client.PageExpiredException;
import io.quorate.client.QuorateException;
import io.quorate.client.ResponseHeader;
import io.quorate.client.ScanCursor;
import io.quorate.client.ScanOptions;
import io.quorate.client.UnavailableException;
import io.quorate.client.internal.KvCalls.RawPage;
import io.quorate.proto.v1.ScanPage;
import io.quorate.proto.v1.ScanRequest;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over a scan page by page. Each page is an ordinary read with the usual retries. The next
 * page is prefetched when the current one is consumed, so at most two pages are in memory. The node
 * that served the first page holds the scan's snapshot. Not thread-safe.
 *
 * @param <T> the type of the scanned records
 */
abstract class ScanCursorImpl<T> implements Iterable<T>, AutoCloseable {
  private static final int PAGE_BYTES = 1 << 20;
  private static final int MIN_PAGE_BYTES = 32 << 10;

  /** The memory budget shared by the pages of all open scans of a client. */
  private static final long MEMORY_BYTES = Runtime.getRuntime().maxMemory() / 8;

  private final ClientContext context;
  private final KvCalls kv;
  private final CallOptions callOptions;
  private ScanRequest request;
  private final ArrayDeque<T> records = new ArrayDeque<>();
  private ClientContext.@Nullable Pending<RawPage> prefetch;

  /**
   * The continuation token of the next page to request, or null for the first page. Used only when
   * that page is not already being prefetched.
   */
  private @Nullable PageToken next;

  private @Nullable QuorateException failure;
  private @Nullable ResponseHeader header;
  private boolean iterated;
  private boolean finished;

  /** The number of records left before the scan's limit is reached; 0 if the scan has no limit. */
  private int remaining;

  private ScanCursorImpl(
      ClientContext context, KvCalls kv, CallOptions callOptions, ScanRequest request) {
    this.context = context;
    this.kv = kv;
    this.callOptions = callOptions;
    this.request = request;
    remaining = request.getLimit();
    context.openScans.incrementAndGet();
  }

  /** Decodes a page, on the thread that consumes the cursor. */
  abstract List<T> decode(ScanPage page);

  @Override
  public Iterator<T> iterator() {
    if (iterated) {
      throw new IllegalStateException("a scan cursor can be iterated only once; start a new scan");
    }
    iterated = true;
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        while (records.isEmpty() && !finished) {
          fetch();
        }
        if (records.isEmpty() && failure != null) {
          // Throw instead of returning false, so that a failed scan does not appear complete.
          throw failure;
        }
        return !records.isEmpty();
      }

      @Override
      public T next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        return records.removeFirst();
      }
    };
  }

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
    RawPage page;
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
      // The snapshot belongs to this collection, even if an alias is switched during the scan.
      request = request.toBuilder().setCollection(page.found().getCollection().getName()).build();
      header = page.header();
      context.token.observe(page.header().token());
    }
    var decoded = decode(page.found());
    records.addAll(decoded);
    var limited = request.getLimit() > 0;
    remaining -= limited ? decoded.size() : 0;
    next = page.next().map(PageToken::parse).orElse(null);
    if (next == null) {
      finish();
    } else if (limited && remaining <= 0) {
      finish();
      kv.release(callOptions, request, next);
    } else {
      try {
        prefetch = requestPage(next);
      } catch (QuorateException e) {
        // Ignore the failed prefetch. The page is requested again when the caller needs it.
        prefetch = null;
      }
    }
  }

  private ClientContext.Pending<RawPage> requestPage(@Nullable PageToken page) {
    var range = request.toBuilder().setLimit(remaining);
    if (request.getCollection().isEmpty()) {
      var share = MEMORY_BYTES / 2 / Math.max(1, context.openScans.get());
      var preferred = request.getPageBytes() == 0 ? PAGE_BYTES : request.getPageBytes();
      range.setPageBytes((int) Math.min(preferred, Math.max(MIN_PAGE_BYTES, share)));
    }
    return context.begin(
        callOptions.timeout(),
        request.getStart().size(),
        scope -> kv.rawPage(callOptions, range.build(), page, scope));
  }

  private static QuorateException snapshotLost(QuorateException failed) {
    return new PageExpiredException(
        new Results.ErrorDetails(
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
    records.clear();
    var pending = prefetch;
    prefetch = null;
    if (pending != null) {
      var unused =
          pending
              .result()
              .thenAccept(page ->
                  page.next()
                      .map(PageToken::parse)
                      .ifPresent(next -> kv.release(callOptions, request, next)));
    }
  }

  /** A scan of a key range. */
  static final class Keys extends ScanCursorImpl<KeyValue> implements ScanCursor {
    Keys(ClientContext context, KvCalls kv, CallOptions callOptions, ScanOptions options) {
      super(context, kv, callOptions, ProtoEncoder.scan(options));
    }

    @Override
    List<KeyValue> decode(ScanPage page) {
      return ProtoDecoder.keyValues(page.getKvsList());
    }
  }

  /** A scan of a collection. */
  static final class Documents extends ScanCursorImpl<Document> implements DocumentCursor {
    private @Nullable CollectionInfo collection;

    Documents(ClientContext context, KvCalls kv, CallOptions callOptions, String name) {
      super(context, kv, callOptions, request(name));
    }

    private static ScanRequest request(String name) {
      if (name.isEmpty()) {
        // Such a request would scan all keys.
        throw new IllegalArgumentException("the collection name must not be empty");
      }
      return ScanRequest.newBuilder().setCollection(name).setSnapshot(true).build();
    }

    @Override
    List<Document> decode(ScanPage page) {
      collection = DocumentCodec.collection(page.getCollection());
      return page.getDocumentsList().stream().map(DocumentCodec::document).toList();
    }

    @Override
    public CollectionInfo collection() {
      var unused = header();
      return Objects.requireNonNull(collection);
    }
  }
}
