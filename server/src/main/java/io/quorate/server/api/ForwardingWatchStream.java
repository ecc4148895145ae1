package io.quorate.server.api;

import io.quorate.proto.v1.WatchResponse;
import org.jspecify.annotations.Nullable;

/** Passes all calls to another stream, and lets a subclass see each response. */
public abstract class ForwardingWatchStream implements WatchApi.WatchStream {
  private final WatchApi.WatchStream stream;

  protected ForwardingWatchStream(WatchApi.WatchStream stream) {
    this.stream = stream;
  }

  /** Runs after a response has been read, and may throw a RequestException to end the watch. */
  protected abstract void inspect(WatchResponse response);

  private @Nullable WatchResponse inspected(@Nullable WatchResponse response) {
    if (response != null) {
      inspect(response);
    }
    return response;
  }

  @Override
  public final @Nullable WatchResponse poll() {
    return inspected(stream.poll());
  }

  @Override
  public final @Nullable WatchResponse pollRecent(int maxBytes) {
    return inspected(stream.pollRecent(maxBytes));
  }

  @Override
  public final void putBack() {
    stream.putBack();
  }

  @Override
  public final void requestProgress(long revision) {
    stream.requestProgress(revision);
  }

  @Override
  public final void onAvailable(Runnable listener) {
    stream.onAvailable(listener);
  }

  @Override
  public void close() {
    stream.close();
  }
}
