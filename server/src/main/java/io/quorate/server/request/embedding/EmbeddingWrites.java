package io.quorate.server.request.embedding;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Limits;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.CollectionCondition;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ResolveResult;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WriteApi;
import io.quorate.server.rpc.AsyncCalls;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

/**
 * Computes the missing vectors of writes that set {@code PutDocuments.embed}. The other writes of a
 * batch are passed on at once. Thread-safe; never blocks.
 *
 * @param acceptsWrites whether this node proposes or forwards writes. If it does not, a write is
 *     passed on unchanged to be rejected, so that the embedder is not called in vain
 * @param entryVersion the version of log entries that all members support. Conditions need version
 *     3
 */
public record EmbeddingWrites(
    WriteApi delegate,
    ReadApi reads,
    Embedders embedders,
    BooleanSupplier acceptsWrites,
    IntSupplier entryVersion)
    implements WriteApi {

  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext context, Executor replyExecutor) {
    if (writes.stream().noneMatch(EmbeddingWrites::embeds) || !acceptsWrites.getAsBoolean()) {
      return delegate.writeAll(writes, context, replyExecutor);
    }
    List<WriteRequest> others = writes.stream().filter(write -> !embeds(write)).toList();
    Iterator<CompletableFuture<WriteReply>> otherReplies =
        delegate.writeAll(others, context, replyExecutor).iterator();
    List<CompletableFuture<WriteReply>> replies = new ArrayList<>(writes.size());
    for (WriteRequest write : writes) {
      replies.add(embeds(write) ? start(write, context, replyExecutor) : otherReplies.next());
    }
    return replies;
  }

  private static boolean embeds(WriteRequest write) {
    return OperationInfo.needsEmbedding(write.getOperation());
  }

  private CompletableFuture<WriteReply> start(
      WriteRequest write, RequestContext context, Executor replyExecutor) {
    Deadline deadline = Deadline.ofRequest(write.getTimeoutMs()).orEarlier(context.deadline());
    RequestContext own = context.withDeadline(deadline).withTrace(context.traceOf(write));
    return AsyncCalls.callOn(AsyncCalls.VIRTUAL_THREADS, () -> embedAndWrite(write, own))
        .whenCompleteAsync((_, _) -> {}, task -> AsyncCalls.executeOrRun(replyExecutor, task));
  }

  private CompletableFuture<WriteReply> embedAndWrite(WriteRequest write, RequestContext context) {
    Operation embedded;
    try {
      embedded = embed(write.getOperation(), context);
    } catch (RequestException failure) {
      // A client retries after OVERLOADED, so that error does not end the write.
      if (failure.error().getCode() == ErrorCode.OVERLOADED
          || (write.getSessionId() == 0 && !write.hasIdempotencyKey())) {
        throw failure;
      }
      return earlierResult(write, failure, context);
    }
    return submit(write.toBuilder().setOperation(embedded), context);
  }

  /**
   * Returns the recorded result if the write is a retry of one that was applied, and otherwise
   * fails with the given error. Without this check, the error would tell the client that an applied
   * write had no effect.
   */
  private CompletableFuture<WriteReply> earlierResult(
      WriteRequest write, RequestException failure, RequestContext context) {
    return submit(lookup(write), context)
        .thenApply(reply -> {
          ResolveResult resolved = reply.getResult().getResolve();
          if (resolved.getApplied()) {
            // A watch that started at the lookup's revision would miss the writes in between.
            var result = resolved.getResult();
            long revision = AppliedCommand.stateRevision(result);
            return reply.toBuilder()
                .setResult(result.toBuilder().setObservedRevision(revision))
                .setToken(reply.getToken().toBuilder().setRevision(revision))
                .setDuplicate(true)
                .build();
          }
          if (reply.getDuplicate() || reply.getResult().hasRejected()) {
            return reply;
          }
          throw failure;
        });
  }

  /** Returns a request that changes no data, and that finds the recorded result of a write. */
  private WriteRequest.Builder lookup(WriteRequest write) {
    WriteRequest.Builder lookup = write.toBuilder();
    // The lookup cancels the write, which it must not do if this node has missed a change of an
    // alias.
    OperationInfo.steps(write.getOperation()).stream()
        .filter(step -> step.getPutDocuments().getEmbed() && entryVersion.getAsInt() >= 3)
        .map(step -> step.getPutDocuments().getCollection())
        .distinct()
        .forEach(name -> lookup.getOperationBuilder().addConditionsBuilder().setCollection(name));
    // Without a session, this only looks up the idempotency key, which therefore remains usable.
    lookup
        .getOperationBuilder()
        .getResolveBuilder()
        .setSessionId(write.getSessionId())
        .setSequence(write.getSequence());
    return lookup.clearSessionId().clearSequence().clearAcknowledged();
  }

  private CompletableFuture<WriteReply> submit(WriteRequest.Builder write, RequestContext context) {
    return delegate.writeAll(List.of(write.build()), context, AsyncCalls.REPLIES).getFirst();
  }

  private Operation embed(Operation operation, RequestContext context) {
    Operation.Builder embedded = operation.toBuilder();
    long bytes = operation.getSerializedSize();
    var conditions = new LinkedHashSet<CollectionCondition>();
    for (PutDocuments.Builder put :
        documentPuts(embedded).filter(PutDocuments.Builder::getEmbed).toList()) {
      bytes += embed(put.clearEmbed(), Limits.TRANSACTION_BYTES - bytes, conditions, context);
    }
    conditions.removeIf(it -> it.getRevision() == 0 && entryVersion.getAsInt() < 3);
    return embedded.addAllConditions(conditions).build();
  }

  private static Stream<PutDocuments.Builder> documentPuts(Operation.Builder operation) {
    if (!operation.hasTransaction()) {
      return operation.hasPutDocuments()
          ? Stream.of(operation.getPutDocumentsBuilder())
          : Stream.empty();
    }
    var transaction = operation.getTransactionBuilder();
    return Stream.of(transaction.getThenBuilderList(), transaction.getOtherwiseBuilderList())
        .flatMap(List::stream)
        .flatMap(EmbeddingWrites::documentPuts);
  }

  /**
   * Adds the missing vectors to the documents, and returns their size in bytes.
   *
   * @param conditions receives the condition that the collection still has the same embedder
   */
  private long embed(
      PutDocuments.Builder put,
      long maxBytes,
      Set<CollectionCondition> conditions,
      RequestContext context) {
    List<Document.Builder> documents =
        put.getDocumentsBuilderList().stream()
            .filter(document -> document.getVectorCount() == 0)
            .toList();
    if (documents.isEmpty()) {
      return 0;
    }
    Collection collection =
        EmbeddingReads.collectionWithEmbedder(
            reads, put.getCollection(), ReadOptions.getDefaultInstance(), context);
    conditions.add(
        CollectionCondition.newBuilder()
            .setCollection(collection.getName())
            .setRevision(collection.getRevision())
            .build());
    long bytes = (long) Float.BYTES * collection.getDimension() * documents.size();
    if (bytes > maxBytes || documents.size() > Limits.DOCUMENTS) {
      throw RequestException.tooLarge(
          "with their vectors, %d documents exceed the limit of %d documents and %d bytes per write; split them into smaller writes"
              .formatted(documents.size(), Limits.DOCUMENTS, Limits.TRANSACTION_BYTES));
    }
    String field = collection.getEmbedder().getField();
    List<String> texts = documents.stream().map(document -> text(document, field)).toList();
    Iterator<float[]> vectors =
        EmbeddingReads.embed(embedders, collection, texts, context).iterator();
    for (Document.Builder document : documents) {
      for (float number : vectors.next()) {
        document.addVector(number);
      }
    }
    return bytes;
  }

  private static String text(Document.Builder document, String field) {
    String text = find(document.getMetadata(), field);
    if (text.isEmpty()) {
      throw RequestException.invalid(
          "document \"%s\" has neither a vector nor a text to embed in field \"%s\""
              .formatted(document.getId(), field));
    }
    return text;
  }

  /** Returns the text to embed at a dotted path, or an empty string if there is none. */
  public static String find(Fields fields, String path) {
    for (Field field : fields.getFieldsList()) {
      String name = field.getName();
      String text =
          path.startsWith(name + ".")
              ? find(field.getValue().getObject(), path.substring(name.length() + 1))
              : path.equals(name) ? field.getValue().getText() : "";
      if (!text.isEmpty()) {
        return text;
      }
    }
    return "";
  }
}
