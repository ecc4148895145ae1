package io.quorate.server.etcd;

import io.quorate.etcd.proto.WatchResponse;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.rpc.ReplyTail;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends a revision that a native watch delivers in several pages. Clients resume after the revision
 * of their last event, so it must be one response, or consecutive fragments if the watch accepts
 * them. The stream sends nothing else meanwhile. Used only on the call's executor.
 */
final class LargeRevision {
  /** How long the pages may take, which wait behind the client's other watches. */
  private static final Duration MAX_TURN = Duration.ofSeconds(30);

  final EtcdWatch watch;
  final long revision;

  /** Completes when the stream may send other responses again. */
  final CompletableFuture<Void> ended = new CompletableFuture<>();

  private final EtcdCall call;
  private final RequestMemoryLimiter.Reservation memory;
  private final @Nullable ReplyTail tail;
  private final Queue<WatchResponse> responses = new ArrayDeque<>();
  private final WatchResponse.Builder head = WatchResponse.newBuilder();
  private CompletableFuture<?> wakeUp = CompletableFuture.completedFuture(null);
  private @Nullable Deadline turnEnd;
  private boolean hasLastPage;
  private boolean hasSentFragment;

  /** Prepares to send the revision of a watch's next event. */
  LargeRevision(
      EtcdWatch watch, long revision, EtcdCall call, RequestMemoryLimiter.Reservation memory) {
    this.watch = watch;
    this.revision = revision;
    this.call = call;
    this.memory = memory;
    this.tail =
        watch.fragments
            ? null
            : call.openTail(WatchResponse.getDescriptor().findFieldByName("events"));
  }

  static boolean endsWithinRevision(io.quorate.proto.v1.WatchResponse page) {
    return page.getEventsCount() > 0 && !page.getEventsList().getLast().getLastInTransaction();
  }

  boolean isComplete() {
    return hasLastPage && responses.isEmpty();
  }

  boolean hasSentFragment() {
    return hasSentFragment;
  }

  /** Returns the next response, or null if there is none yet or the revision is complete. */
  @Nullable WatchResponse poll(int maxBytes) {
    while (responses.isEmpty() && !hasLastPage) {
      memory.resize(0);
      var page = hasMemory(maxBytes) ? watch.stream.poll() : null;
      if (page == null) {
        return null;
      }
      if (page.getEventsCount() > 0) {
        hasLastPage = !endsWithinRevision(page);
        add(watch.translate(page));
      }
    }
    return responses.poll();
  }

  private boolean hasMemory(int maxBytes) {
    if (tail == null) {
      return maxBytes == Integer.MAX_VALUE;
    }
    CompletableFuture<?> ready = tail.ready();
    if (ready.isDone()) {
      turnEnd = turnEnd == null ? Deadline.after(MAX_TURN) : turnEnd;
      if (turnEnd.isPast()) {
        throw RequestException.unavailable("reading a large revision took too long on this node");
      }
      return true;
    }
    if (wakeUp.isDone()) {
      wakeUp = ready;
      NodeThreads.whenDone(ready, (_, _) -> call.wake());
    }
    return false;
  }

  private void add(WatchResponse.@Nullable Builder page) {
    head.setWatchId(watch.id).setHeader(call.header(Math.max(revision, watch.delivered())));
    if (page != null && tail != null && head.getEventsCount() > 0) {
      page.getEventsList().forEach(tail::add);
    } else if (page != null) {
      head.addAllEvents(page.getEventsList());
    }
    if (tail == null && (head.getEventsCount() > 0 || (hasLastPage && hasSentFragment))) {
      memory.grow(WatchMessages.heapBytes(head.build()));
      responses.addAll(WatchMessages.fragments(head.setFragment(!hasLastPage).build()));
      hasSentFragment = true;
      head.clear();
    } else if (hasLastPage && head.getEventsCount() > 0) {
      responses.add(head.build());
    }
  }
}
