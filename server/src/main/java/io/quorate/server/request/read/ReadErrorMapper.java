package io.quorate.server.request.read;

import io.quorate.command.InvalidCommandException;
import io.quorate.command.TooLargeException;
import io.quorate.document.CollectionChangedException;
import io.quorate.document.NoSuchCollectionException;
import io.quorate.document.ResultTooLargeException;
import io.quorate.engine.RevisionUnavailableException;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import io.quorate.server.peer.PeerConnectionException;
import io.quorate.server.storage.state.StateAccess;
import io.quorate.store.CorruptStateException;
import io.quorate.store.StateReplacedException;
import io.quorate.store.StorageException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Translates read failures into errors for the client. A read has no side effects, so the outcome
 * is always {@code NOT_APPLIED}.
 */
final class ReadErrorMapper {
  private static final Logger LOG = LoggerFactory.getLogger(ReadErrorMapper.class);

  private final StateAccess state;
  private final Consumer<CorruptStateException> onCorruption;

  ReadErrorMapper(StateAccess state, Consumer<CorruptStateException> onCorruption) {
    this.state = state;
    this.onCorruption = onCorruption;
  }

  <T> CompletableFuture<T> guard(Supplier<CompletableFuture<T>> read) {
    CompletableFuture<T> future;
    try {
      future = read.get();
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(toRequestException(e));
    }
    return future.isDone() && !future.isCompletedExceptionally()
        ? future
        : future.exceptionallyCompose(
            failure -> CompletableFuture.failedFuture(toRequestException(failure)));
  }

  RequestException toRequestException(Throwable failure) {
    Throwable cause = ExceptionCauses.of(failure);
    String message = String.valueOf(cause.getMessage());
    return switch (cause) {
      case RequestException request -> request;
      case ResultTooLargeException _ ->
          RequestException.of(ErrorCode.RESULT_TOO_LARGE, Outcome.NOT_APPLIED, message);
      case TooLargeException _ -> RequestException.tooLarge(message);
      case InvalidCommandException _ -> RequestException.invalid(message);
      case NoSuchCollectionException _ -> RequestException.notFound(message);
      case CollectionChangedException _ ->
          RequestException.of(ErrorCode.PRECONDITION_FAILED, Outcome.NOT_APPLIED, message);
      case RevisionUnavailableException e ->
          RequestException.of(e.code(), Outcome.NOT_APPLIED, message);
      case TimeoutException _ ->
          RequestException.timeout(
              Outcome.NOT_APPLIED,
              "the deadline passed before this node reached the requested consistency level; its"
                  + " applied index is "
                  + state.applied().index());
      case PeerConnectionException _ -> RequestException.unavailable(message);
      case RejectedExecutionException _ -> RequestException.unavailable("the node is stopping");
      case StateReplacedException _ ->
          RequestException.unavailable("this node's state was replaced during the read; try again");
      case CorruptStateException e -> {
        onCorruption.accept(e);
        yield RequestException.corrupt(message);
      }
      case StorageException _ ->
          RequestException.unavailable("this node cannot read its state: " + message);
      default -> {
        LOG.error("a read failed", cause);
        yield RequestException.of(ErrorCode.INTERNAL, Outcome.NOT_APPLIED, String.valueOf(cause));
      }
    };
  }
}
