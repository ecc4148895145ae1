package io.quorate.server.raft;

/** A set of hashes. For millions of states a {@code HashSet} takes too much time and memory. */
final class ModelHashes {
  private long[] table = new long[1 << 12]; // 0 = free
  private int size;

  int size() {
    return size;
  }

  boolean add(long hash) {
    if (!put(hash)) {
      return false;
    }
    if (++size > table.length / 2) {
      long[] old = table;
      table = new long[2 * old.length];
      for (long each : old) {
        put(each);
      }
    }
    return true;
  }

  private boolean put(long hash) {
    int i = (int) hash & (table.length - 1);
    while (table[i] != 0 && table[i] != hash) {
      i = (i + 1) & (table.length - 1);
    }
    boolean added = table[i] != hash;
    table[i] = hash;
    return added;
  }
}
