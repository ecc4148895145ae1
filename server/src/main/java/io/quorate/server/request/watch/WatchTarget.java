package io.quorate.server.request.watch;

import com.google.protobuf.ByteString;
import io.quorate.command.DocumentValidator;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.Limits;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.server.api.RequestException;

/**
 * The data that a watch selects. Watches with equal targets receive equal events.
 *
 * @param name the key, the prefix or the collection's name
 */
record WatchTarget(Kind kind, ByteString name, boolean keysOnly) {
  enum Kind {
    KEY,
    PREFIX,
    COLLECTION
  }

  /** Returns the target of a request, or throws {@link RequestException} if it is invalid. */
  static WatchTarget of(WatchRequest request) {
    boolean keysOnly = request.getKeysOnly();
    return switch (request.getTargetCase()) {
      case KEY -> {
        if (request.getKey().isEmpty()) {
          throw RequestException.invalid(
              "a key must have at least 1 byte; to watch all keys, use an empty prefix");
        }
        yield new WatchTarget(Kind.KEY, checkSize("key", request.getKey()), keysOnly);
      }
      case PREFIX ->
          new WatchTarget(Kind.PREFIX, checkSize("prefix", request.getPrefix()), keysOnly);
      case COLLECTION -> {
        try {
          DocumentValidator.checkCollectionName(request.getCollection());
        } catch (InvalidCommandException e) {
          throw RequestException.invalid(String.valueOf(e.getMessage()));
        }
        yield new WatchTarget(Kind.COLLECTION, request.getCollectionBytes(), keysOnly);
      }
      case TARGET_NOT_SET ->
          throw RequestException.invalid("a watch needs a key, a prefix or a collection");
    };
  }

  private static ByteString checkSize(String what, ByteString key) {
    if (key.size() > Limits.KEY_BYTES) {
      throw RequestException.tooLarge(
          "%s has %d bytes, but at most %d are allowed"
              .formatted(what, key.size(), Limits.KEY_BYTES));
    }
    return key;
  }

  boolean matches(Mutation mutation) {
    return switch (kind) {
      case KEY -> mutation.isKey() && mutation.key().equals(name);
      case PREFIX -> mutation.isKey() && mutation.key().startsWith(name);
      case COLLECTION -> !mutation.isKey() && mutation.collection().equals(name);
    };
  }
}
