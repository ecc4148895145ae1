package io.quorate.client;

import static io.quorate.proto.v1.WatchEvent.Type.DELETE;
import static io.quorate.proto.v1.WatchEvent.Type.PUT;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.client.recipes.PrefixCache;
import io.quorate.proto.v1.ErrorCode;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Tests the reloads of a cache, with snapshots that are interrupted at chosen events. */
class PrefixCacheTest {
  private final List<String> calls = new CopyOnWriteArrayList<>();
  private final PrefixCache.Listener listener =
      new PrefixCache.Listener() {
        @Override
        public void onChange(PrefixCache.Change change) {
          calls.add((change.after().isPresent() ? "+" : "-") + change.key().utf8());
        }

        @Override
        public void onCurrentChanged(boolean current) {
          calls.add(current ? "current" : "stale");
        }
      };

  @Test
  void onlyACompleteSnapshotReplacesTheContents() {
    try (var cluster = new FakeCluster(1);
        var client = cluster.client().build()) {
      var server = cluster.watch;
      server.append(PUT, "deleted", 1);
      server.append(PUT, "recreated", 2);
      server.append(PUT, "same", 3);
      server.endSnapshot();
      try (var cache = PrefixCache.start(client, "", listener)) {
        awaitCurrent(server);
        var before = cache.snapshot();
        assertEquals(List.of("+deleted", "+recreated", "+same", "current"), calls);
        calls.clear();

        server.expire();
        server.append(PUT, "abandoned", 4);
        await().until(server::flush);
        assertFalse(cache.isCurrent());
        assertEquals(before, cache.snapshot());

        // A resumed snapshot includes the changes to the keys that it has already delivered.
        server.expire();
        server.cutAfter(2, FakeWatch.Cut.ERROR);
        server.append(PUT, "brief", 5);
        server.append(PUT, "recreated", 6);
        server.append(DELETE, "brief", 5);
        server.append(PUT, "same", 3);
        server.endSnapshot();
        awaitCurrent(server);
        assertEquals(1, server.cuts());
        assertEquals(List.of("stale", "-deleted", "-recreated", "+recreated", "current"), calls);
        assertEquals(
            List.of("recreated", "same"),
            cache.snapshot().keySet().stream().map(Bytes::utf8).toList());
      }
    }
  }

  @Test
  void aCacheThatHasWorkedOutlastsRejectedCredentials() {
    try (var cluster = new FakeCluster(1);
        var client = cluster.client().build()) {
      var server = cluster.watch;
      server.endSnapshot();
      try (var cache = PrefixCache.start(client, "", listener)) {
        awaitCurrent(server);
        server.refusal = node -> ErrorCode.UNAUTHENTICATED;
        calls.clear();
        server.failStreams(ErrorCode.UNAUTHENTICATED);
        await().until(() -> calls.contains("stale"));
        try (var misconfigured = PrefixCache.start(client, "")) {
          await().until(() -> misconfigured.completion().isCompletedExceptionally());
        }
        assertFalse(cache.completion().isDone());

        server.refusal = node -> null;
        awaitCurrent(server);
      }
    }
  }

  private void awaitCurrent(FakeWatch server) {
    await().until(() -> server.flush() && calls.contains("current"));
  }
}
