package io.quorate.server.config;

/** How many of a resource one client may hold, and all clients together. */
public record ClientLimits(int perClient, int total) {
  /** Lowers the total so that resources of the given size take at most an eighth of the heap. */
  public ClientLimits withinHeap(int bytesEach) {
    int affordable = Math.clamp(Runtime.getRuntime().maxMemory() / 8 / bytesEach, 1, total);
    return affordable == total
        ? this
        : new ClientLimits(Math.min(perClient, affordable - 1), affordable);
  }
}
