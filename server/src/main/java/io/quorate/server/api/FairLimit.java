package io.quorate.server.api;

import java.util.HashMap;
import java.util.Map;

/**
 * Divides a capacity among clients. A client may hold at most four times as much as remains free,
 * so the client that holds the most is refused first, and one client alone gets four fifths.
 *
 * <p>This is the dynamic threshold of Choudhury and Hahne, "Dynamic Queue Length Thresholds for
 * Shared-Memory Packet Switches" (1998). Not thread-safe.
 */
public final class FairLimit {
  private static final int HELD_PER_FREE = 4;

  private final long capacity;
  private final Map<ClientKey, Long> held = new HashMap<>();
  private long used;

  public FairLimit(long capacity) {
    this.capacity = capacity;
  }

  /** Returns whether a client may take a further amount. */
  public boolean hasRoom(ClientKey client, long amount) {
    return (heldBy(client) + amount) / HELD_PER_FREE <= capacity - used - amount;
  }

  /** Changes the amount that a client holds, without checking the limit. */
  public void add(ClientKey client, long delta) {
    if (delta != 0) {
      used += delta;
      held.merge(client, delta, (before, more) -> before + more == 0 ? null : before + more);
    }
  }

  public long heldBy(ClientKey client) {
    return held.getOrDefault(client, 0L);
  }

  public long used() {
    return used;
  }
}
