package io.quorate.server.rpc;

import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Ends streaming calls of gRPC's blocking stubs. */
public final class BlockingCalls {
  private BlockingCalls() {}

  /**
   * Cancels a call, and discards the messages that it has received. gRPC frees their direct memory
   * only when they are read. Blocks briefly, even if the thread is interrupted.
   */
  public static void cancel(BlockingClientCall<?, ?> call) {
    call.cancel("done", null);
    boolean interrupted = false;
    for (boolean open = true; open; ) {
      try {
        open = call.read(1, TimeUnit.SECONDS) != null;
      } catch (StatusException | TimeoutException e) {
        open = false;
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
