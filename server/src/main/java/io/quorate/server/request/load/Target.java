package io.quorate.server.request.load;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.kv.KeySource;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.LoadTarget;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.proto.v1.WatchRequest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The data that a request names.
 *
 * @param name a copy of the name's first bytes, one per character. The original may share the
 *     buffer of a large frame
 */
record Target(Kind kind, String name) {
  private static final int MAX_NAME_BYTES = 128;

  /** Limits the accounting work for one request, which may not even be valid. */
  private static final int MAX_PER_REQUEST = 1000;

  enum Kind {
    KEY,
    PREFIX,
    RANGE,
    COLLECTION
  }

  static Target of(Kind kind, ByteString name) {
    // One more byte is kept, which shows that the name is truncated.
    ByteString kept = name.size() > MAX_NAME_BYTES ? name.substring(0, MAX_NAME_BYTES + 1) : name;
    return new Target(kind, kept.toString(ISO_8859_1));
  }

  static Target of(WatchRequest watch) {
    return switch (watch.getTargetCase()) {
      case KEY -> key(watch.getKey());
      case COLLECTION -> collection(watch.getCollection());
      case RANGE -> prefixOrRange(watch.getRange().getStart(), watch.getRange().getEnd());
      case PREFIX, TARGET_NOT_SET -> of(Kind.PREFIX, watch.getPrefix());
    };
  }

  static List<Target> allOf(ReadRequest read) {
    return switch (read.getKindCase()) {
      case GET -> List.of(key(read.getGet().getKey()));
      case MULTI_GET ->
          read.getMultiGet().getKeysList().stream()
              .limit(MAX_PER_REQUEST)
              .map(Target::key)
              .toList();
      case GET_RANGE -> List.of(range(read.getGetRange().getStart(), read.getGetRange().getEnd()));
      case TRANSACTION ->
          allOf(Operation.newBuilder().setTransaction(read.getTransaction()).build());
      case SCAN -> {
        ScanRequest scan = read.getScan();
        yield List.of(
            scan.getCollection().isEmpty()
                ? of(Kind.RANGE, scan.getStart())
                : collection(scan.getCollection()));
      }
      case GET_DOCUMENTS -> List.of(collection(read.getGetDocuments().getCollection()));
      case QUERY_DOCUMENTS -> List.of(collection(read.getQueryDocuments().getCollection()));
      case SEARCH_DOCUMENTS -> List.of(collection(read.getSearchDocuments().getCollection()));
      case COUNT_DOCUMENTS -> List.of(collection(read.getCountDocuments().getCollection()));
      case USAGE ->
          List.of(
              read.getUsage().getCollection().isEmpty()
                  ? of(Kind.PREFIX, read.getUsage().getPrefix())
                  : collection(read.getUsage().getCollection()));
      case LIST_LOCKS -> List.of(of(Kind.PREFIX, read.getListLocks().getPrefixBytes()));
      default -> List.of();
    };
  }

  /** Includes the comparisons and both branches of a transaction. */
  static List<Target> allOf(Operation operation) {
    List<Target> targets = new ArrayList<>(1);
    for (Operation step : first(OperationInfo.steps(operation))) {
      OperationInfo info = OperationInfo.of(step);
      switch (info.scope()) {
        case KEYS -> info.keys().forEach(key -> targets.add(key(key)));
        case KEY_RANGE -> targets.add(range(info.keys().getFirst(), info.keys().getLast()));
        case DOCUMENTS, COLLECTION -> targets.add(collection(info.collection()));
        case TRANSACTION, LEASE, SESSION, HISTORY -> {}
      }
    }
    for (Compare compare : first(OperationInfo.compares(operation))) {
      targets.add(
          compare.hasDocument()
              ? collection(compare.getDocument().getCollection())
              : compare.hasEnd()
                  ? range(compare.getKey(), compare.getEnd())
                  : key(compare.getKey()));
    }
    return targets;
  }

  private static <T> List<T> first(List<T> all) {
    return all.size() > MAX_PER_REQUEST ? all.subList(0, MAX_PER_REQUEST) : all;
  }

  private static Target key(ByteString key) {
    return of(Kind.KEY, key);
  }

  private static Target range(ByteString start, ByteString end) {
    boolean single = KeySource.isSingleKey(Bytes.copyOf(start), Bytes.copyOf(end));
    return of(single ? Kind.KEY : Kind.RANGE, start);
  }

  /** etcd's clients send a prefix as a range, and the empty prefix as all keys from a zero byte. */
  private static Target prefixOrRange(ByteString start, ByteString end) {
    if (end.isEmpty() && start.size() == 1 && start.byteAt(0) == 0) {
      return of(Kind.PREFIX, ByteString.EMPTY);
    }
    boolean prefix = Bytes.copyOf(start).prefixEnd().toByteString().equals(end);
    return of(prefix ? Kind.PREFIX : Kind.RANGE, start);
  }

  private static Target collection(String name) {
    return of(Kind.COLLECTION, ByteString.copyFromUtf8(name));
  }

  /** Returns the prefix that ends with the first separator after an index, if there is one. */
  @Nullable String prefixAfter(int index) {
    int slash = name.indexOf('/', index + 1);
    int colon = name.indexOf(':', index + 1);
    int first = slash < 0 || (colon >= 0 && colon < slash) ? colon : slash;
    return first < 0 ? null : name.substring(0, first + 1);
  }

  LoadTarget toProto() {
    return LoadTarget.newBuilder()
        .setKind(Ascii.toLowerCase(kind.name()))
        .setName(ByteString.copyFrom(Ascii.truncate(name, MAX_NAME_BYTES, ""), ISO_8859_1))
        .setTruncated(name.length() > MAX_NAME_BYTES)
        .build();
  }
}
