package io.quorate.server.config;

/** How many of a resource one client may hold, and all clients together. */
public record ClientLimits(int perClient, int total) {
  /** Lowers the total so that resources of the given size take at most an eighth of the heap. */
  public ClientLimits withinHeap(int bytesEach) {
    return atMost(Runtime.getRuntime().maxMemory() / 8 / bytesEach);
  }

  /** Lowers the total. One client then cannot use all of it, even if the limits were equal. */
  public ClientLimits atMost(long max) {
    int affordable = Math.clamp(max, 1, total);
    return affordable == total
        ? this
        : new ClientLimits(Math.min(perClient, affordable - 1), affordable);
  }
}
