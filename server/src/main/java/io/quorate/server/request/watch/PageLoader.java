package io.quorate.server.request.watch;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.quorate.server.api.ClientKey;
import io.quorate.server.concurrent.FairSemaphore;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.HeapShare;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads pages from disk in the background, and keeps them in a bounded cache. A page that is
 * evicted before its watcher takes it is simply read again. Thread-safe; never blocks.
 */
final class PageLoader implements AutoCloseable {
  private static final int THREADS = 4;
  private static final long CACHE_BYTES = HeapShare.WATCH_PAGES.bytes();
  private static final Duration CACHE_TIME = Duration.ofSeconds(5);

  /**
   * Identifies a page.
   *
   * @param source the {@link WatchTarget} or, for a page that is not shared, the {@link
   *     SnapshotReader}
   */
  record Key(long generation, Object source, WatchCursor after) {}

  private final Cache<Key, Page> pages =
      CacheBuilder.newBuilder()
          .concurrencyLevel(1)
          .maximumWeight(CACHE_BYTES)
          .<Key, Page>weigher((_, page) -> (int) Math.min(page.heapBytes(), CACHE_BYTES / 2))
          .expireAfterWrite(CACHE_TIME)
          .build();
  private final Map<Key, CompletableFuture<Void>> loading = new ConcurrentHashMap<>();
  private final ExecutorService executor;

  /** Clients take turns, because locks wait for the snapshots of their watches. */
  private final FairSemaphore turns = new FairSemaphore(() -> THREADS, THREADS - 1);

  PageLoader() {
    var pool =
        new ThreadPoolExecutor(
            THREADS,
            THREADS,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            NodeThreads.platform().name("quorate-watch-read-", 0).factory());
    pool.allowCoreThreadTimeOut(true);
    executor = pool;
  }

  @Nullable Page find(Key key) {
    return pages.getIfPresent(key);
  }

  /** Returns a future that completes once the page has been read, or fails like the reader. */
  CompletableFuture<Void> load(ClientKey client, Key key, Supplier<Page> reader) {
    var done = new CompletableFuture<Void>();
    CompletableFuture<Void> running = loading.putIfAbsent(key, done);
    if (running != null) {
      return running;
    }
    FairSemaphore.Permit turn = turns.request(client);
    NodeThreads.whenDone(
        turn.granted().thenRunAsync(() -> pages.put(key, reader.get()), executor),
        (_, failure) -> {
          loading.remove(key);
          // After a shutdown, all waiting loads would fail recursively. Their watches end anyway.
          if (!executor.isShutdown()) {
            turn.close();
          }
          var _ = failure == null ? done.complete(null) : done.completeExceptionally(failure);
        });
    return done;
  }

  void removeExpired() {
    pages.cleanUp();
  }

  void clear() {
    pages.invalidateAll();
  }

  @Override
  public void close() {
    executor.close();
  }
}
