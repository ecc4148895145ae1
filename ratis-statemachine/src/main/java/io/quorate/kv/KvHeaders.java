package io.quorate.kv;

import io.quorate.command.Bytes;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.RecordHasher;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The headers of keys that were written lately. A put must know the version and the hash of the
 * record that it replaces: for a key that is written again and again this spares reading it, which
 * costs more than all else that a put does.
 *
 * <p>A table in two arrays: a hundred thousand objects that live long and change often would cost
 * the garbage collector what this saves. A key may lie in either of two sets of {@value #WAYS}
 * places and comes into the emptier one, so that three quarters full it still has room for nearly
 * every key (Azar et al., Balanced Allocations, 1994). The marks of a set lie together, so that
 * hardly any other place than the right one is looked into. It grows to {@value #MOST_SETS} sets,
 * 14.5 MiB. Long keys are not kept.
 *
 * <p>A copy of what is stored, never more: it may be forgotten between entries without making a
 * difference. After a batch that was not written, make a new one. Only touched by the thread that
 * applies.
 */
public final class KvHeaders {
  private static final int WAYS = 4;
  private static final int FEWEST_SETS = 1 << 8;
  private static final int MOST_SETS = 1 << 15;

  /** Of a place: {@code keyLength:1 key:59 recordSize:4 header:48}. */
  private static final int KEY_BYTES = 59;

  private static final int KEY_OFFSET = 1;
  private static final int SIZE_OFFSET = KEY_OFFSET + KEY_BYTES;
  private static final int HEADER_OFFSET = SIZE_OFFSET + Integer.BYTES;
  private static final int BYTES = HEADER_OFFSET + KvRecord.HEADER;

  /** Of each place: most of its key's hash, and never 0; 0 = free. */
  private int[] marks = new int[FEWEST_SETS * WAYS];

  private byte[] places = new byte[marks.length * BYTES];
  private int used;
  private int victim;

  /** Not private, so that nobody can prove it useless and leave out what {@link #fetch} reads. */
  int fetched;

  /** The first bytes of a record, and the size of the whole record. */
  record Cached(Bytes header, int recordSize) {}

  /** Returns null if the key is not cached. */
  @Nullable Cached find(Bytes key) {
    int place = placeOf(key, RecordHasher.hash32(key));
    if (place < 0) {
      return null;
    }
    int header = place * BYTES + HEADER_OFFSET;
    return new Cached(
        Bytes.wrap(Arrays.copyOfRange(places, header, header + KvRecord.HEADER)),
        ByteBuffer.wrap(places).getInt(place * BYTES + SIZE_OFFSET));
  }

  /**
   * Looks for keys whose turn comes soon. Memory is slow and can bring several places at a time, if
   * it is asked for all of them before the first is needed.
   */
  public void fetch(Bytes key) {
    int hash = RecordHasher.hash32(key);
    fetched += fetch(hash, oneSet(hash)) + fetch(hash, otherSet(hash));
  }

  private int fetch(int hash, int set) {
    int sum = 0;
    for (int place = set; place < set + WAYS; place++) {
      if (marks[place] == mark(hash)) {
        sum += places[place * BYTES] + places[place * BYTES + HEADER_OFFSET];
      }
    }
    return sum;
  }

  /** Takes in what the entry does to keys. Call it at its end. */
  public void learn(Batch batch) {
    batch.written(ColumnFamily.KV, this::learn);
  }

  private void learn(Bytes key, @Nullable Bytes record) {
    int hash = RecordHasher.hash32(key);
    int place = placeOf(key, hash);
    if (record != null && key.size() <= KEY_BYTES) {
      keep(place < 0 ? newPlace(hash) : place, key, hash, record.size(), record.array(), 0);
    } else if (place >= 0) {
      marks[place] = 0;
      used--;
    }
  }

  private void keep(int place, Bytes key, int hash, int recordSize, byte[] from, int offset) {
    int start = place * BYTES;
    marks[place] = mark(hash);
    places[start] = (byte) key.size();
    ByteBuffer.wrap(places).putInt(start + SIZE_OFFSET, recordSize);
    System.arraycopy(key.array(), 0, places, start + KEY_OFFSET, key.size());
    System.arraycopy(from, offset, places, start + HEADER_OFFSET, KvRecord.HEADER);
  }

  private int placeOf(Bytes key, int hash) {
    int place = placeOf(key, hash, oneSet(hash));
    return place >= 0 ? place : placeOf(key, hash, otherSet(hash));
  }

  private int placeOf(Bytes key, int hash, int set) {
    for (int place = set; place < set + WAYS; place++) {
      if (marks[place] == mark(hash) && holds(place * BYTES, key.array())) {
        return place;
      }
    }
    return -1;
  }

  private boolean holds(int start, byte[] key) {
    int from = start + KEY_OFFSET;
    return places[start] == key.length
        && Arrays.equals(places, from, from + key.length, key, 0, key.length);
  }

  private int newPlace(int hash) {
    if (used >= marks.length / 4 * 3 && marks.length < MOST_SETS * WAYS) {
      grow();
    }
    int one = oneSet(hash);
    int other = otherSet(hash);
    int set = free(one) >= free(other) ? one : other;
    for (int place = set; place < set + WAYS; place++) {
      if (marks[place] == 0) {
        used++;
        return place;
      }
    }
    victim = (victim + 1) % (2 * WAYS);
    return victim < WAYS ? one + victim : other + victim - WAYS;
  }

  private int free(int set) {
    int free = 0;
    for (int place = set; place < set + WAYS; place++) {
      free += marks[place] == 0 ? 1 : 0;
    }
    return free;
  }

  private void grow() {
    int[] marksBefore = marks;
    byte[] before = places;
    marks = new int[2 * marksBefore.length];
    places = new byte[2 * before.length];
    used = 0;
    for (int old = 0; old < marksBefore.length; old++) {
      if (marksBefore[old] != 0) {
        int start = old * BYTES;
        int from = start + KEY_OFFSET;
        Bytes key = Bytes.wrap(Arrays.copyOfRange(before, from, from + before[start]));
        int hash = RecordHasher.hash32(key);
        int recordSize = ByteBuffer.wrap(before).getInt(start + SIZE_OFFSET);
        keep(newPlace(hash), key, hash, recordSize, before, start + HEADER_OFFSET);
      }
    }
  }

  /** Lies beside those of keys with the same lower bits, hence the lowest one is free to be set. */
  private static int mark(int hash) {
    return hash | 1;
  }

  // The first place of each; from the lower bits of either half of the hash.
  private int oneSet(int hash) {
    return (hash & (marks.length / WAYS - 1)) * WAYS;
  }

  private int otherSet(int hash) {
    return (hash >>> 16 & (marks.length / WAYS - 1)) * WAYS;
  }
}
