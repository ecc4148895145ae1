package io.quorate.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.FakeCluster.Reaction;
import io.quorate.proto.v1.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ScanTest {
  private final FakeCluster cluster = new FakeCluster(3);
  private final QuorateClient client = cluster.client().build();
  private final Kv kv = client.kv();
  private final AtomicInteger pages = new AtomicInteger();

  @BeforeEach
  void open() {
    client.awaitReady(Duration.ofSeconds(10));
    for (var key : List.of("a", "b", "c", "d", "e")) {
      var unused = kv.put(key, "v");
    }
  }

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  private List<String> scan() {
    var keys = new ArrayList<String>();
    try (var cursor = kv.scan(ScanOptions.all())) {
      cursor.forEach(pair -> keys.add(pair.keyString()));
    }
    return keys;
  }

  private void script(int page, Reaction reaction) {
    cluster.script((node, request) ->
        request.getRead().hasScan() && pages.incrementAndGet() == page ? reaction : Reaction.SERVE);
  }

  @Test
  void retriesARejectedScanOnAnotherNode() {
    script(1, Reaction.error(ErrorCode.UNAVAILABLE));
    assertEquals(List.of("a", "b", "c", "d", "e"), scan());
  }

  @Test
  void retriesAScanThatDisconnectsBeforeItsFirstPage() {
    script(1, Reaction.CLOSE);
    assertEquals(List.of("a", "b", "c", "d", "e"), scan());
  }

  @Test
  void retriesOnAnotherNodeWhenOneIsOverloaded() {
    cluster.script((node, request) ->
        request.getRead().hasScan() && node == cluster.node(1)
            ? Reaction.error(ErrorCode.OVERLOADED)
            : Reaction.SERVE);
    assertEquals(List.of("a", "b", "c", "d", "e"), scan());
  }

  @Test
  void resumesAScanAfterAReconnect() {
    script(2, Reaction.CLOSE);
    assertEquals(List.of("a", "b", "c", "d", "e"), scan());
  }

  @Test
  void failsWhenTheSnapshotHasExpired() {
    script(2, Reaction.error(ErrorCode.PAGE_EXPIRED));
    assertThrows(PageExpiredException.class, this::scan);
  }

  @Test
  void failedScanDoesNotAppearComplete() {
    script(2, Reaction.error(ErrorCode.PAGE_EXPIRED));
    try (var cursor = kv.scan(ScanOptions.all())) {
      var pairs = cursor.iterator();
      assertThrows(PageExpiredException.class, () -> pairs.forEachRemaining(pair -> {}));
      assertThrows(PageExpiredException.class, pairs::hasNext);
    }
  }

  @Test
  void releasesTheSnapshotOnCloseOrAtTheLimit() {
    try (var cursor = kv.scan(ScanOptions.all().withLimit(2))) {
      assertEquals(2, cursor.stream().count());
    }
    try (var cursor = kv.scan(ScanOptions.all())) {
      assertEquals("a", cursor.iterator().next().keyString());
    }
    await()
        .until(() ->
            cluster.node(1).received().stream()
                    .filter(request -> request.getRead().getScan().getRelease())
                    .count()
                == 2);
  }

  @Test
  void readsAllPagesFromTheSameNode() {
    var secondaries = kv.withReadPreference(ReadPreference.SECONDARY);
    var page = secondaries.scanPage(ScanOptions.all());
    var node = page.header().node();
    for (var i = 0; i < 2; i++) {
      page = secondaries.scanPage(ScanOptions.all(), page.next().orElseThrow());
      assertEquals(node, page.header().node());
    }
    assertTrue(page.next().isEmpty());
  }

  @Test
  void cursorCanBeIteratedOnlyOnce() {
    try (var cursor = kv.scan(ScanOptions.all())) {
      assertEquals(5, cursor.stream().count());
      assertThrows(IllegalStateException.class, cursor::iterator);
    }
  }
}
