package io.quorate.server.request.watch;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.DocumentValidator;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.Limits;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.server.api.RequestException;
import java.util.Comparator;

/**
 * The data that a watch selects. Watches with equal targets receive equal events.
 *
 * @param name the key, the start of the range or the collection's name
 * @param end the exclusive end of the keys, or empty if there is none
 */
record WatchTarget(
    Kind kind,
    ByteString name,
    ByteString end,
    boolean keysOnly,
    boolean previous,
    boolean wholeTransactions) {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();
  private static final ByteString LOWEST_SUFFIX = ByteString.copyFrom(new byte[1]);

  enum Kind {
    KEY,
    RANGE,
    COLLECTION
  }

  private WatchTarget(Kind kind, ByteString name, ByteString end, WatchRequest options) {
    this(
        kind,
        name,
        end,
        options.getKeysOnly(),
        options.getPrevious(),
        options.getWholeTransactions());
  }

  /** Returns the target of a request, or throws {@link RequestException} if it is invalid. */
  static WatchTarget of(WatchRequest request) {
    return switch (request.getTargetCase()) {
      case KEY -> {
        if (request.getKey().isEmpty()) {
          throw RequestException.invalid(
              "a key must have at least 1 byte; to watch all keys, use an empty prefix");
        }
        ByteString key = checkSize("key", request.getKey(), Limits.KEY_BYTES);
        yield new WatchTarget(Kind.KEY, key, key.concat(LOWEST_SUFFIX), request);
      }
      case PREFIX -> {
        ByteString prefix = checkSize("prefix", request.getPrefix(), Limits.KEY_BYTES);
        yield new WatchTarget(Kind.RANGE, prefix, prefixEnd(prefix), request);
      }
      case RANGE -> {
        // The bound that follows the longest key has one more byte.
        ByteString start = checkSize("start", request.getRange().getStart(), Limits.KEY_BYTES + 1);
        ByteString end = checkSize("end", request.getRange().getEnd(), Limits.KEY_BYTES + 1);
        var range = new WatchTarget(Kind.RANGE, start, end, request);
        if (!range.contains(start)) {
          throw RequestException.invalid("the end of a watched range must be after its start");
        }
        yield range;
      }
      case COLLECTION -> {
        if (request.getPrevious()) {
          throw RequestException.invalid(
              "previous values are available only for keys, not for a collection");
        }
        try {
          DocumentValidator.checkCollectionName(request.getCollection());
        } catch (InvalidCommandException e) {
          throw RequestException.invalid(String.valueOf(e.getMessage()));
        }
        yield new WatchTarget(
            Kind.COLLECTION, request.getCollectionBytes(), ByteString.EMPTY, request);
      }
      case TARGET_NOT_SET ->
          throw RequestException.invalid("a watch needs a key, a prefix, a range or a collection");
    };
  }

  private static ByteString checkSize(String what, ByteString key, int maxBytes) {
    if (key.size() > maxBytes) {
      throw RequestException.tooLarge(
          "%s has %d bytes, but at most %d are allowed".formatted(what, key.size(), maxBytes));
    }
    return key;
  }

  private static ByteString prefixEnd(ByteString prefix) {
    return Bytes.copyOf(prefix).prefixEnd().toByteString();
  }

  /** Returns a prefix that all keys of a range have. */
  ByteString commonPrefix() {
    int length = 0;
    while (length < Math.min(name.size(), end.size())
        && name.byteAt(length) == end.byteAt(length)) {
      length++;
    }
    return end.equals(prefixEnd(name)) ? name : name.substring(0, length);
  }

  boolean contains(ByteString key) {
    return ORDER.compare(key, name) >= 0 && (end.isEmpty() || ORDER.compare(key, end) < 0);
  }

  boolean mayEndPage(WatchEvent event) {
    return !wholeTransactions || event.getLastInTransaction();
  }

  boolean matches(Mutation mutation) {
    return switch (kind) {
      case KEY, RANGE -> mutation.isKey() && contains(mutation.key());
      case COLLECTION -> !mutation.isKey() && mutation.collection().equals(name);
    };
  }
}
