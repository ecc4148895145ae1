package io.quorate.server.request.read;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.Limits;
import io.quorate.document.SearchIndex;
import io.quorate.engine.StateView;
import io.quorate.kv.RangeScanPage;
import io.quorate.proto.v1.DocumentList;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.QueryDocuments;
import io.quorate.proto.v1.ScanPage;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.server.api.RequestException;
import io.quorate.store.StateReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;

/**
 * The validated parameters of a scan.
 *
 * @param group the UUID of the group whose keys are scanned
 * @param collection the collection whose documents are scanned; empty for a scan of keys
 * @param end the exclusive upper bound; empty means no upper bound
 * @param limit the maximum number of records per page; 0 means no limit
 * @param pageBytes the target size of a page's keys and values; the record that reaches this size
 *     is still included
 */
record ScanRange(
    String group,
    String collection,
    Bytes start,
    Bytes end,
    int limit,
    int pageBytes,
    boolean keysOnly,
    boolean descending,
    boolean countOnly,
    long atRevision) {
  static final int DEFAULT_PAGE_BYTES = 1 << 20;
  static final int MAX_PAGE_BYTES = 4 << 20;

  /**
   * The maximum number of records in a scan page. It bounds heap usage when records are small,
   * because their Java objects are then far larger than their encoded size.
   */
  static final int MAX_PAGE_RECORDS = 32_768;

  /** The data that a page of a count covers. RocksDB reads the values along with the keys. */
  private static final long COUNT_PAGE_BYTES = 256 << 20;

  static ScanRange of(String group, ScanRequest request) {
    int budget = request.getPageBytes();
    if (!request.getCollection().isEmpty()
        && (!request.getStart().isEmpty() || !request.getEnd().isEmpty() || budget != 0)) {
      throw RequestException.invalid("a scan of a collection cannot set start, end or page_bytes");
    }
    if (!request.getCollection().isEmpty() && (request.getDescending() || request.getCountOnly())) {
      throw RequestException.invalid(
          "a scan of a collection cannot set descending or count_only; use query_documents or"
              + " count_documents");
    }
    if (!request.getCollection().isEmpty() && request.getAtRevision() != 0) {
      throw RequestException.invalid("only keys can be read at a past revision, not a collection");
    }
    return new ScanRange(
        group,
        request.getCollection(),
        bound(request.getStart()),
        bound(request.getEnd()),
        RequestException.checkCount("limit", request.getLimit(), 0, Integer.MAX_VALUE),
        RequestException.checkCount("page_bytes", budget, DEFAULT_PAGE_BYTES, MAX_PAGE_BYTES),
        request.getKeysOnly(),
        request.getDescending() && !request.getCountOnly(),
        request.getCountOnly(),
        request.getAtRevision());
  }

  private static Bytes bound(ByteString wire) {
    if (wire.size() > Limits.KEY_BYTES) {
      throw RequestException.invalid(
          "bound of " + wire.size() + " bytes; at most " + Limits.KEY_BYTES + " are allowed");
    }
    return Bytes.copyOf(wire);
  }

  boolean contains(Bytes key) {
    return start.compareTo(key) <= 0 && (end.isEmpty() || key.compareTo(end) < 0);
  }

  /**
   * Returns a hash of the start key, the end key, the order, the revision, the collection and the
   * cluster ID. Page tokens contain this hash, so that a token cannot be used for another key range
   * or another cluster.
   */
  long hash() {
    try {
      MessageDigest sha = MessageDigest.getInstance("SHA-256");
      sha.update(group.getBytes(StandardCharsets.UTF_8));
      sha.update((byte) ((descending ? 1 : 0) | (atRevision != 0 ? 2 : 0)));
      if (atRevision != 0) {
        sha.update(ByteBuffer.allocate(8).putLong(atRevision).flip());
      }
      byte[] name = collection.getBytes(StandardCharsets.UTF_8);
      sha.update(ByteBuffer.allocate(8).putInt(name.length).putInt(start.size()).flip());
      sha.update(name);
      sha.update(start.array());
      return ByteBuffer.wrap(sha.digest(end.array())).getLong();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available in this JDK", e);
    }
  }

  /**
   * One page, without its token.
   *
   * @param resume the position of the next page; empty on the last page
   */
  record Slice(ScanPage.Builder page, Bytes resume) {}

  /** Reads the page at a position, which is empty for the first page. */
  Slice read(StateView view, Bytes from) {
    return collection.isEmpty() ? keys(view, from) : documents(view, from);
  }

  private Slice keys(StateView current, Bytes from) {
    var page = ScanPage.newBuilder();
    Bytes lower = from.isEmpty() || descending ? start : from;
    // Appending a zero byte gives the next possible key, so the page includes its position.
    Bytes upper =
        from.isEmpty() || !descending
            ? end
            : Bytes.wrap(Arrays.copyOf(from.array(), from.size() + 1));
    StateView view = current.at(atRevision, lower, upper, !keysOnly && !countOnly);
    if (!contains(lower)) {
      return new Slice(countOnly ? page.setCount(0) : page, Bytes.EMPTY);
    }
    if (countOnly) {
      var counter = new KeyCounter();
      view.sizes("", lower, upper, counter);
      return new Slice(page.setCount(counter.keys), counter.resume);
    }
    int records = limit == 0 ? MAX_PAGE_RECORDS : Math.min(limit, MAX_PAGE_RECORDS);
    RangeScanPage found =
        descending
            ? view.scanDescending(lower, upper, records, pageBytes, keysOnly)
            : view.scan(lower, upper, records, pageBytes, keysOnly);
    found.records().forEach(record -> page.addKvs(record.toProto()));
    for (int i = 0; i < found.omittedBytes().size(); i++) {
      page.setKvs(i, page.getKvs(i).toBuilder().setValueBytes(found.omittedBytes().get(i)));
    }
    return new Slice(page, found.resume());
  }

  private final class KeyCounter implements StateReader.SizeVisitor {
    private long keys;
    private long totalBytes;
    private Bytes resume = Bytes.EMPTY;

    @Override
    public boolean visit(Bytes name, long bytes) {
      if (limit != 0 && (keys == limit || totalBytes >= COUNT_PAGE_BYTES)) {
        resume = name;
        return false;
      }
      keys++;
      totalBytes += bytes;
      return true;
    }
  }

  /** Reads a page of an unfiltered query. The scan's position is that query's page token. */
  private Slice documents(StateView view, Bytes from) {
    var query =
        QueryDocuments.newBuilder()
            .setCollection(collection)
            .setLimit(limit == 0 ? Limits.DOCUMENTS : Math.min(limit, Limits.DOCUMENTS))
            .setPage(from.toByteString())
            .setVectors(true)
            .setIdsOnly(keysOnly);
    DocumentList found = view.query(query.build(), () -> {}).getDocuments();
    var lookup = ListCollections.newBuilder().setName(collection).build();
    return new Slice(
        ScanPage.newBuilder()
            .addAllDocuments(found.getDocumentsList())
            .setCollection(view.collections(lookup, SearchIndex.NONE).getCollections(0)),
        Bytes.copyOf(found.getNextPage()));
  }
}
