package io.quorate.server.request.watch;

import io.quorate.engine.StateView;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.server.api.RequestException;
import io.quorate.server.request.read.ReadService;
import io.quorate.server.storage.state.StateAccess;

/** Gives watches access to the local state, and translates the failures of that access. */
record WatchSource(StateAccess state, ReadService reads) {
  /** The freshness that the node must maintain while it serves a watch that is not eventual. */
  static final ReadOptions RECENT =
      ReadOptions.newBuilder().setConsistency(Consistency.BOUNDED).setMaxStalenessMs(2000).build();

  static final ReadOptions LOCAL =
      ReadOptions.newBuilder().setConsistency(Consistency.EVENTUAL).build();
  static final ReadOptions LATEST =
      ReadOptions.newBuilder().setConsistency(Consistency.LINEARIZABLE).build();

  /**
   * Opens a view, unless the state has been replaced since the watch was established. The new state
   * may have another history, so the watch's cursor must be checked again.
   */
  StateView view(long generation) {
    StateView view = state.view();
    if (state.generation() != generation) {
      view.close();
      throw replaced();
    }
    return view;
  }

  static RequestException replaced() {
    return RequestException.unavailable("this node's state was replaced; resume the watch");
  }

  /** Returns the error that ends a watch. A fault of this node only means that it must move. */
  RequestException toError(Throwable failure) {
    RequestException error = reads.toRequestException(failure);
    return error.error().getCode() == ErrorCode.DATA_CORRUPT
        ? RequestException.unavailable(
            error.error().getMessage() + "; resume the watch on another node")
        : error;
  }
}
