package io.quorate.server.request.watch;

import static io.quorate.server.api.ClientKeys.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PageLoaderTest {
  private static final WatchCursor START = new WatchCursor(1, 1, 1, 0, 0, 0, null);
  private static final int BACKLOG = 20;

  private final PageLoader loader = new PageLoader();
  private final Semaphore disk = new Semaphore(0);

  @AfterEach
  void close() {
    disk.release(2 * BACKLOG);
    loader.close();
  }

  @Test
  void oneClientCannotUseAllThreads() throws Exception {
    queueSlowReads("greedy");
    load("modest", () -> {}).get(30, TimeUnit.SECONDS);
  }

  @Test
  void clientsTakeTurnsWhileAllThreadsAreBusy() throws Exception {
    queueSlowReads("first");
    queueSlowReads("second");
    var read = load("modest", () -> {});
    disk.release(4);
    read.get(30, TimeUnit.SECONDS);
  }

  private void queueSlowReads(String client) {
    for (int i = 0; i < BACKLOG; i++) {
      var _ = load(client, disk::acquireUninterruptibly);
    }
  }

  private CompletableFuture<Void> load(String client, Runnable read) {
    return loader.load(
        client(client),
        new PageLoader.Key(1, new Object(), START),
        () -> {
          read.run();
          return Page.skipTo(START);
        });
  }
}
