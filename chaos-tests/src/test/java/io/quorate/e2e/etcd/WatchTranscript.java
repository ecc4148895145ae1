package io.quorate.e2e.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.etcd.proto.WatchCreateRequest;
import io.quorate.etcd.proto.WatchProgressRequest;
import io.quorate.etcd.proto.WatchRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Collects what one store sends on a watch stream, by watch ID. It also checks that no revision is
 * split across responses, or delivered after a progress notification that covers it.
 */
final class WatchTranscript {
  /** The watch ID of a progress reply, and of the reply to a rejected watch. */
  static final long NO_WATCH = -1;

  final ReplyStream stream;

  private final Map<Long, List<ObjectNode>> items = new TreeMap<>();

  /** The revision up to which each open watch is complete. */
  private final Map<Long, Long> delivered = new HashMap<>();

  private WatchCreateRequest lastRequest = WatchCreateRequest.getDefaultInstance();
  private long progress;

  WatchTranscript(ReplyStream stream) {
    this.stream = stream;
  }

  /** Waits for the reply to a create request, and returns its watch ID. */
  long awaitCreated(WatchCreateRequest request) {
    lastRequest = request;
    while (true) {
      var response = add(stream.next());
      if (response.has("created")) return response.path("watch_id").asLong();
    }
  }

  /** Waits until a watch has at least this many items. */
  void awaitItems(long id, int count) {
    while (items(id).size() < count) add(stream.next());
  }

  /**
   * Waits until all watches have reached a revision. The request is repeated, because etcd ignores
   * it while a watch is catching up.
   */
  void awaitProgress(long revision) {
    var request =
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();
    long deadline = System.nanoTime() + Cluster.TIMEOUT.toNanos();
    stream.send(request);
    while (progress < revision && System.nanoTime() - deadline < 0) {
      stream.poll(Duration.ofMillis(10)).ifPresentOrElse(this::add, () -> stream.send(request));
    }
    assertEquals(revision, progress, "the revision of the last progress reply");
  }

  private ObjectNode add(ObjectNode reply) {
    var response = Endpoint.unwrap(reply);
    assertTrue(response.has("header"), () -> "not a watch response: " + reply);
    long id = response.path("watch_id").asLong();
    long revision = response.at("/header/revision").asLong();
    if (response.has("canceled")) {
      delivered.remove(id);
    } else if (response.has("created")) {
      delivered.put(id, 0L);
    } else if (response.get("events") instanceof ArrayNode events) {
      long first = events.path(0).at("/kv/mod_revision").asLong();
      long last = events.path(events.size() - 1).at("/kv/mod_revision").asLong();
      var previous = delivered.put(id, last);
      assertTrue(
          previous != null && previous < first, () -> reply + " follows revision " + previous);
      assertTrue(revision >= last, () -> "the header is older than the events: " + reply);
    } else if (id == NO_WATCH) {
      // A repeated reply may arrive after the creation of a watch that it does not cover.
      if (revision > progress) delivered.replaceAll((_, old) -> Math.max(old, revision));
      progress = revision;
    } else {
      delivered.merge(id, revision, Math::max);
    }
    items(id).addAll(KnownDifferences.watchItems(lastRequest, reply));
    return response;
  }

  Set<Long> ids() {
    return items.keySet();
  }

  /** Returns the items of a watch since the last {@link #clear}. */
  List<ObjectNode> items(long id) {
    return items.computeIfAbsent(id, _ -> new ArrayList<>());
  }

  void clear() {
    items.clear();
  }
}
