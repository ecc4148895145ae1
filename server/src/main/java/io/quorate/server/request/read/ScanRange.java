package io.quorate.server.request.read;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.Limits;
import io.quorate.engine.StateView;
import io.quorate.kv.RangeScanPage;
import io.quorate.proto.v1.ScanPage;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.server.api.RequestException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * The validated parameters of a scan.
 *
 * @param group the UUID of the group whose keys are scanned
 * @param end the exclusive upper bound; empty means no upper bound
 * @param limit the maximum number of records per page; 0 means no limit
 * @param pageBytes the target size of a page's keys and values; the record that reaches this size
 *     is still included
 */
record ScanRange(String group, Bytes start, Bytes end, int limit, int pageBytes, boolean keysOnly) {
  static final int DEFAULT_PAGE_BYTES = 1 << 20;
  static final int MAX_PAGE_BYTES = 4 << 20;

  /**
   * The maximum number of records in a scan page. It bounds heap usage when records are small,
   * because their Java objects are then far larger than their encoded size.
   */
  static final int MAX_PAGE_RECORDS = 32_768;

  static ScanRange of(String group, ScanRequest request) {
    long budget = Integer.toUnsignedLong(request.getPageBytes());
    if (budget > MAX_PAGE_BYTES) {
      throw RequestException.invalid(
          "page of " + budget + " bytes; at most " + MAX_PAGE_BYTES + " are allowed");
    }
    long limit = Integer.toUnsignedLong(request.getLimit());
    return new ScanRange(
        group,
        bound(request.getStart()),
        bound(request.getEnd()),
        (int) Math.min(limit, Integer.MAX_VALUE),
        budget == 0 ? DEFAULT_PAGE_BYTES : (int) budget,
        request.getKeysOnly());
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
   * Returns a hash of the start key, the end key and the cluster ID. Page tokens contain this hash,
   * so that a token cannot be used for another key range or another cluster.
   */
  long hash() {
    try {
      MessageDigest sha = MessageDigest.getInstance("SHA-256");
      sha.update(group.getBytes(StandardCharsets.UTF_8));
      sha.update(ByteBuffer.allocate(4).putInt(start.size()).flip());
      sha.update(start.array());
      return ByteBuffer.wrap(sha.digest(end.array())).getLong();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available in this JDK", e);
    }
  }

  RangeScanPage read(StateView view, Bytes from) {
    if (!end.isEmpty() && from.compareTo(end) >= 0) {
      return new RangeScanPage(java.util.List.of(), Bytes.EMPTY);
    }
    int records = limit == 0 ? MAX_PAGE_RECORDS : Math.min(limit, MAX_PAGE_RECORDS);
    return view.scan(from, end, records, pageBytes, keysOnly);
  }

  static ScanPage.Builder page(RangeScanPage slice) {
    var page = ScanPage.newBuilder();
    slice.records().forEach(record -> page.addKvs(record.toProto()));
    return page;
  }
}
