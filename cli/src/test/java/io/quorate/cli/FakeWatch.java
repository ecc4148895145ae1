package io.quorate.cli;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.StatusDetails;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WatchResponse;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** A watch service that sends a first response with the cursor "start", and then a script. */
public final class FakeWatch extends WatchGrpc.WatchImplBase {
  public final List<WatchRequest> requests = new CopyOnWriteArrayList<>();
  public final List<WatchResponse> script = new CopyOnWriteArrayList<>();

  /** The error that follows the script, or null to leave the stream open. */
  public volatile @Nullable Error error;

  @Override
  public void watch(WatchRequest request, StreamObserver<WatchResponse> responses) {
    requests.add(request);
    responses.onNext(WatchResponse.newBuilder().setCursor("start").build());
    script.forEach(responses::onNext);
    var last = error;
    if (last != null) {
      responses.onError(StatusDetails.attach(Status.FAILED_PRECONDITION, last));
    }
  }
}
