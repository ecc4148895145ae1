package io.quorate.server.api;

/** The entry points for client reads, writes and watches on this node. */
public record KvApi(WriteApi writes, ReadApi reads, WatchApi watches) {
  /** Wraps the entry points of a node; see {@code NodeConfig.withInterceptors}. */
  public interface Interceptor {
    KvApi intercept(KvApi api);
  }

  public KvApi withWrites(WriteApi other) {
    return new KvApi(other, reads, watches);
  }

  public KvApi withReads(ReadApi other) {
    return new KvApi(writes, other, watches);
  }
}
