package io.quorate.server.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.rpc.Code;
import io.quorate.etcd.proto.Event;
import io.quorate.etcd.proto.WatchCreateRequest;
import io.quorate.etcd.proto.WatchResponse;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.LimitExceededException;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WatchApi;
import io.quorate.server.rpc.RpcException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletionException;

/** Translates the requests, events and errors of etcd's watches. */
final class WatchMessages {
  static final int FRAGMENT_BYTES = 2 << 20;
  private static final ByteString LOWEST_KEY = ByteString.copyFrom(new byte[1]);

  private WatchMessages() {}

  static WatchRequest toNative(WatchCreateRequest request, long start) {
    var watch =
        WatchRequest.newBuilder()
            .setStartRevision(start)
            .setPrevious(request.getPrevKv())
            .setWholeTransactions(true);
    ByteString key = request.getKey().isEmpty() ? LOWEST_KEY : request.getKey();
    ByteString end = request.getRangeEnd();
    if (end.isEmpty()) {
      watch.setKey(key);
    } else {
      watch.getRangeBuilder().setStart(key).setEnd(KvRequests.end(key, end));
    }
    return watch.build();
  }

  static boolean isEmptyRange(WatchCreateRequest request) {
    ByteString end = request.getRangeEnd();
    return KvRequests.ORDER.compare(end, LOWEST_KEY) > 0
        && KvRequests.ORDER.compare(end, request.getKey()) <= 0;
  }

  static boolean isPut(WatchEvent event) {
    return event.getType() == WatchEvent.Type.PUT;
  }

  /**
   * Replaces the previous values that existed only within a transaction. etcd reports the value
   * from before the revision, whereas a native event has the one that its step replaced.
   */
  static List<WatchEvent> withCommittedPrevious(List<WatchEvent> events) {
    if (events.stream().noneMatch(WatchMessages::replacesOwnRevision)) {
      return events;
    }
    var firstChanges = new HashMap<ByteString, WatchEvent>();
    var result = new ArrayList<WatchEvent>();
    for (WatchEvent event : events) {
      WatchEvent first =
          firstChanges.merge(
              event.getKv().getKey(), event, (a, b) -> a.getRevision() == b.getRevision() ? a : b);
      WatchEvent.Builder copy = event.toBuilder().clearPrevious();
      if (event.hasPrevious() && first.hasPrevious()) {
        copy.setPrevious(first.getPrevious());
      }
      result.add(copy.build());
    }
    return result;
  }

  private static boolean replacesOwnRevision(WatchEvent event) {
    return event.getPrevious().getRevision() == event.getRevision();
  }

  static Event toEtcd(WatchEvent change, long compactRevision) {
    Event.Builder event = Event.newBuilder();
    if (isPut(change)) {
      event.setKv(KvResponses.keyValue(change.getKv()));
    } else {
      event
          .setType(Event.EventType.DELETE)
          .getKvBuilder()
          .setKey(change.getKv().getKey())
          .setModRevision(change.getRevision());
    }
    // The previous values of the compaction revision belong to a compacted one.
    if (change.hasPrevious() && change.getRevision() > compactRevision) {
      event.setPrevKv(KvResponses.keyValue(change.getPrevious()));
    }
    return event.build();
  }

  static long heapBytes(WatchResponse response) {
    return response.getSerializedSize()
        + (long) response.getEventsCount() * WatchApi.EVENT_OVERHEAD_BYTES;
  }

  /** Splits a response into parts below {@link #FRAGMENT_BYTES}, or of one event. */
  static List<WatchResponse> fragments(WatchResponse response) {
    var parts = new ArrayList<WatchResponse>();
    WatchResponse.Builder fragment = response.toBuilder().clearEvents().setFragment(true);
    int capacity = FRAGMENT_BYTES - fragment.build().getSerializedSize();
    int bytes = 0;
    for (Event event : response.getEventsList()) {
      int size = CodedOutputStream.computeMessageSize(WatchResponse.EVENTS_FIELD_NUMBER, event);
      if (bytes > 0 && bytes + size >= capacity) {
        parts.add(fragment.build());
        fragment.clearEvents();
        bytes = 0;
      }
      fragment.addEvents(event);
      bytes += size;
    }
    parts.add(fragment.setFragment(response.getFragment()).build());
    return parts;
  }

  static boolean isCompacted(Throwable cause) {
    return EtcdError.hasCode(cause, ErrorCode.CURSOR_EXPIRED)
        || EtcdError.hasCode(cause, ErrorCode.ROLLED_BACK);
  }

  /** Describes an error that concerns only one watch. Any other error ends the call. */
  static String cancelReason(Throwable cause) {
    if (!(ExceptionCauses.of(cause) instanceof RequestException e)
        || (e.error().getCode() == ErrorCode.OVERLOADED
            && !(e instanceof LimitExceededException))) {
      throw resumable(cause);
    }
    return switch (e.error().getCode()) {
      case PERMISSION_DENIED ->
          "rpc error: code = PermissionDenied desc = " + EtcdError.PERMISSION_DENIED.text();
      case UNAUTHENTICATED ->
          "rpc error: code = Unauthenticated desc = " + EtcdError.INVALID_AUTH_TOKEN.text();
      case INVALID_ARGUMENT, TOO_LARGE, OVERLOADED, REFUSED, CURSOR_EXPIRED ->
          "quorate: " + e.error().getMessage();
      default -> throw resumable(e);
    };
  }

  /** Returns an error after which clients resume their watches. They give up after "no leader". */
  static RuntimeException resumable(Throwable cause) {
    return ExceptionCauses.of(cause) instanceof RequestException e
        ? new RpcException(Code.UNAVAILABLE, "quorate: " + e.error().getMessage())
        : new CompletionException(ExceptionCauses.of(cause));
  }
}
