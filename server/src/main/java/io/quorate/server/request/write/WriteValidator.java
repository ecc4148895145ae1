package io.quorate.server.request.write;

import io.quorate.command.Command.ClientOperation;
import io.quorate.command.DecodedSizeEstimator;
import io.quorate.command.IdempotencyKey;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.Limits;
import io.quorate.command.PreconditionCheck;
import io.quorate.command.ProposedCommand;
import io.quorate.command.TooLargeException;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.DeleteRange;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.Replay;
import io.quorate.proto.v1.RequestId;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WriteApi;
import java.io.IOException;

/**
 * Decodes write requests and rejects those that are invalid or too large. Every interface submits
 * its writes through this class. Log entries do not pass through it, so a check that is added here
 * cannot reject an entry that is already logged.
 *
 * @param valueBytes the maximum size of a value that this node accepts, in bytes; it must not
 *     exceed the largest value that a log entry can hold
 */
public record WriteValidator(int valueBytes) {
  /**
   * Decodes a request, or throws a {@link RequestException} with outcome {@code NOT_APPLIED} if it
   * is invalid.
   */
  public ProposedCommand decode(WriteRequest request) {
    Operation operation = request.getOperation();
    if (OperationInfo.needsEmbedding(operation)) {
      // EmbeddingWrites passed the write on while this node was still a replica.
      throw RequestException.unavailable("this node has just become the leader; retry the request");
    }
    OperationInfo.steps(operation).forEach(this::checkValueSize);
    int values = WriteApi.metadataValues(operation);
    if (values > Limits.WRITE_VALUES) {
      throw RequestException.tooLarge(
          "write has %d metadata and filter values, but at most %d are allowed; split it into smaller writes"
              .formatted(values, Limits.WRITE_VALUES));
    }
    checkConcern(request.getConcern());
    try {
      var command = ClientOperation.fromRequest(operation);
      OperationInfo.steps(command.operation()).forEach(WriteValidator::checkUnsetFields);
      DeleteFilterValidator.check(command.operation());
      var proposed =
          new ProposedCommand(
              request.getSessionId(), request.getSequence(), request.getAcknowledged(), command);
      if (request.hasIdempotencyKey()) {
        proposed = proposed.with(IdempotencyKey.decode(request.getIdempotencyKey()));
      }
      checkRecorded(proposed);
      checkReplayedResults(operation);
      return proposed;
    } catch (TooLargeException e) {
      throw RequestException.tooLarge(String.valueOf(e.getMessage()));
    } catch (InvalidCommandException e) {
      throw RequestException.invalid(String.valueOf(e.getMessage()));
    }
  }

  /** Rejects a request whose records for retries would escape the engine's limits or accounting. */
  private static void checkRecorded(ProposedCommand proposed) {
    // The recorded result would contain an earlier one, and could be nested without a limit.
    if (proposed.operation().hasResolve() && proposed.sessionId() != 0) {
      throw RequestException.invalid(
          "a resolve request cannot be sent within a session; set its own session_id and sequence"
              + " to 0, because it is safe to repeat");
    }
    // Every user may close a session, and could fill the disks with the results.
    IdempotencyKey key = proposed.idempotencyKey();
    if (proposed.operation().hasCloseSession() && key != null) {
      throw RequestException.invalid(
          "a request to close a session cannot have an idempotency key; it is safe to repeat");
    }
    for (var request : proposed.operation().getTransaction().getReplay().getRequestsList()) {
      RequestId id = request.getId();
      if (id.getUser().length() > Limits.AUTH_NAME_CHARS) {
        throw RequestException.invalid(
            "the user of a replayed request has %d characters, but at most %d are allowed"
                .formatted(id.getUser().length(), Limits.AUTH_NAME_CHARS));
      }
      boolean isOwn =
          key == null
              ? id.getSessionId() == proposed.sessionId() && id.getSequence() == proposed.sequence()
              : id.getIdempotencyKey().equals(key.key());
      if (isOwn && proposed.requestId() != null) {
        throw RequestException.invalid(
            "a transaction cannot replay itself; use another sequence number or idempotency key");
      }
    }
  }

  /** Limits the heap for a replay's results, which every node decodes, also for each retry. */
  private static void checkReplayedResults(Operation operation) {
    if (!operation.getTransaction().hasReplay()) {
      return;
    }
    var encoded = operation.getTransaction().getReplay().toByteString().newCodedInput();
    try {
      if (DecodedSizeEstimator.objects(Replay.getDescriptor(), encoded) > Limits.WRITE_VALUES) {
        throw RequestException.tooLarge(
            "the results of a replay may have at most %d parts; replay fewer requests at a time"
                .formatted(Limits.WRITE_VALUES));
      }
    } catch (IOException e) {
      throw RequestException.invalid("cannot decode the replay: " + e.getMessage());
    }
  }

  private void checkValueSize(Operation operation) {
    int size = OperationInfo.of(operation).valueBytes();
    if (size > valueBytes) {
      String label =
          operation.hasPutDocuments()
              ? "document"
              : operation.hasUpdateDocuments() ? "update" : "value";
      throw RequestException.tooLarge(
          "%s of %d bytes; this node accepts at most %d (limits.value_bytes)"
              .formatted(label, size, valueBytes));
    }
  }

  /** Rejects an operation that would delete or overwrite more data because a field is unset. */
  private static void checkUnsetFields(Operation step) {
    DeleteRange range = step.getDeleteRange();
    if (step.hasDeleteRange()
        && !range.getUnbounded()
        && (range.getStart().isEmpty() || range.getEnd().isEmpty())) {
      throw RequestException.invalid(
          "a range delete requires a start and an end; to delete without %s, set unbounded to true"
              .formatted(range.getStart().isEmpty() ? "a start" : "an end"));
    }
    checkPrecondition(step.getPut().hasPrecondition(), step.getPut().getPrecondition());
    checkPrecondition(step.getDelete().hasPrecondition(), step.getDelete().getPrecondition());
    var put = step.getPutDocuments();
    checkPrecondition(put.hasPrecondition(), put.getPrecondition());
    var update = step.getUpdateDocuments();
    checkPrecondition(update.hasPrecondition(), update.getPrecondition());
    var delete = step.getDeleteDocuments();
    checkPrecondition(delete.hasPrecondition(), delete.getPrecondition());
  }

  private static void checkPrecondition(boolean present, Precondition precondition) {
    if (present && PreconditionCheck.isNone(precondition)) {
      throw RequestException.invalid(
          "the precondition is empty; specify either absent, or a positive revision, version or"
              + " create revision, or omit the precondition to write unconditionally");
    }
  }

  private static void checkConcern(Concern concern) {
    switch (concern.getKind()) {
      case UNRECOGNIZED ->
          throw RequestException.invalid(
              "write concern kind " + concern.getKindValue() + " is not supported by this version");
      case MEMBERS -> {
        if (concern.getMembers() == 0) {
          throw RequestException.invalid("concern MEMBERS needs at least 1 member; found 0");
        }
      }
      case DEFAULT, MAJORITY, ALL, LOCAL -> {}
    }
  }
}
