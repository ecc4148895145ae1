package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.store.Batch;
import io.quorate.store.BigEndianLongs;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What an alias refers to.
 *
 * @param revision the revision of the write that made the alias refer to the collection
 */
public record Alias(String collection, long revision) {
  static @Nullable Alias find(StateReader state, String name) {
    Bytes stored = state.get(ColumnFamily.DOCUMENT, Keyspace.alias(name));
    return stored == null ? null : decode(stored);
  }

  private static Alias decode(Bytes stored) {
    return new Alias(stored.from(Long.BYTES).utf8(), BigEndianLongs.get(stored.array(), 0));
  }

  Bytes encode() {
    return Bytes.wrap(BigEndianLongs.bytes(revision)).concat(Bytes.utf8(collection));
  }

  /** Adds all stored aliases to a map, by name. */
  public static void load(StateReader state, Map<String, Alias> aliases) {
    state.scanPrefix(
        ColumnFamily.DOCUMENT,
        Keyspace.ALIASES,
        (key, value) -> {
          aliases.put(key.from(1).utf8(), decode(value.bytes()));
          return true;
        });
  }

  /** Applies the changes of a log entry to a map that {@link #load} has filled. */
  public static void update(Batch batch, Map<String, Alias> aliases) {
    batch.forEachWrite(
        ColumnFamily.DOCUMENT,
        (key, value) -> {
          if (key.startsWith(Keyspace.ALIASES)) {
            aliases.compute(key.from(1).utf8(), (_, _) -> value == null ? null : decode(value));
          }
        });
  }
}
