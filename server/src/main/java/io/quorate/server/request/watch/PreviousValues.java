package io.quorate.server.request.watch;

import io.quorate.engine.StateView;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.api.RequestException;
import java.util.Optional;

/** Ends a watch that would lack a previous value, which its client would take for a new key. */
final class PreviousValues {
  private PreviousValues() {}

  static void checkStart(StateView view, WatchCursor start) {
    if (!view.settings().previousValues()) {
      throw expired(
          "this cluster does not keep previous values; set watch.previous_values on its members");
    }
    long oldest = view.oldestRevision();
    long revision = Math.max(1, start.revision());
    if (view.skipJumps(revision).orElse(revision) < oldest) {
      throw expired(
          "previous values are available only after revision %d; start a new watch with a snapshot"
              .formatted(oldest));
    }
  }

  static Optional<RequestException> findMissing(WatchResponse response) {
    return response.getEventsList().stream()
        .filter(event -> !event.hasPrevious() && !event.getSnapshot() && !createsKey(event))
        .findFirst()
        .map(event ->
            expired(
                "the previous value at revision %d was not kept, for example because watch.previous_values was off or the disks were full; start a new watch with a snapshot"
                    .formatted(event.getRevision())));
  }

  private static boolean createsKey(WatchEvent event) {
    return event.getType() == WatchEvent.Type.PUT && event.getKv().getVersion() == 1;
  }

  private static RequestException expired(String message) {
    return RequestException.of(ErrorCode.CURSOR_EXPIRED, Outcome.NOT_APPLIED, message);
  }
}
