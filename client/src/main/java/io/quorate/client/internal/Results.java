package io.quorate.client.internal;

import io.quorate.client.Bytes;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Consistency;
import io.quorate.client.Document;
import io.quorate.client.ErrorCode;
import io.quorate.client.OpResult;
import io.quorate.client.OperationId;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import io.quorate.client.ReadPreference;
import io.quorate.client.RequestListener;
import io.quorate.client.WriteConcern;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Implements the results of reads, writes and watches. The API declares results as interfaces, so
 * that a new field changes no public constructor. Each record has the name of its interface, which
 * it prints. Lists are not copied, so callers must pass immutable ones.
 */
public final class Results {
  private Results() {}

  public record ClientSettings(
      List<String> endpoints,
      boolean discover,
      Duration timeout,
      String clientName,
      Consistency consistency,
      ReadPreference readPreference,
      WriteConcern writeConcern,
      String region,
      int maxInFlight,
      long maxInFlightBytes)
      implements io.quorate.client.ClientSettings {}

  public record CollectionInfo(
      String name,
      List<String> aliases,
      CollectionOptions options,
      int analyzer,
      long createRevision,
      long documents,
      List<IndexProgress> indexing,
      List<String> buildingIndexes,
      Optional<RecallEstimate> recall)
      implements io.quorate.client.CollectionInfo {}

  public record IndexProgress(String kind, long documents, Duration remaining)
      implements io.quorate.client.CollectionInfo.IndexProgress {}

  public record RecallEstimate(double value, int samples)
      implements io.quorate.client.CollectionInfo.RecallEstimate {}

  public record ConsistencyToken(
      Bytes group, long epoch, long term, long index, long revision, int operation)
      implements io.quorate.client.ConsistencyToken {

    @Override
    public String toString() {
      return ConsistencyTokenCodec.format(this);
    }
  }

  public record CountResult(long count, io.quorate.client.ResponseHeader header)
      implements io.quorate.client.CountResult {}

  public record DeleteDocumentsResult(long deleted, Optional<io.quorate.client.WriteInfo> write)
      implements io.quorate.client.DeleteDocumentsResult {}

  public record DeleteRangeResult(long deleted, io.quorate.client.WriteInfo write)
      implements io.quorate.client.DeleteRangeResult {}

  public record DeleteResult(
      boolean deleted,
      Optional<io.quorate.client.KeyValue> previous,
      io.quorate.client.WriteInfo write)
      implements io.quorate.client.DeleteResult {}

  public record DocumentPage(
      List<Document> documents,
      Optional<String> next,
      Optional<io.quorate.client.QueryExplanation> explanation,
      io.quorate.client.ResponseHeader header)
      implements io.quorate.client.DocumentPage {}

  public record ErrorDetails(
      ErrorCode code,
      Outcome outcome,
      String message,
      boolean retryable,
      Optional<Duration> retryAfter,
      Optional<String> node,
      List<String> attempts,
      Optional<OperationId> operationId,
      @Nullable Throwable cause)
      implements io.quorate.client.ErrorDetails {}

  public record ExplainedCount(long count, io.quorate.client.QueryExplanation explanation)
      implements io.quorate.client.ExplainedCount {}

  public record GetResult(
      Optional<io.quorate.client.KeyValue> kv, io.quorate.client.ResponseHeader header)
      implements io.quorate.client.GetResult {}

  public record KeyValue(
      Bytes key,
      Bytes value,
      long version,
      OptionalLong leaseId,
      long revision,
      long createRevision,
      Optional<Duration> ttl)
      implements io.quorate.client.KeyValue {}

  public record Lease(long id, Duration ttl, Duration remaining, long asOfNanos)
      implements io.quorate.client.Lease {}

  public record LeaseInfo(io.quorate.client.Lease lease, long keys)
      implements io.quorate.client.LeaseInfo {}

  public record LockHolder(String value, long fencingToken, long leaseId)
      implements io.quorate.client.LockHolder {}

  public record LockLoss(Reason reason, String message) implements io.quorate.client.LockLoss {}

  public record MultiGetResult(
      List<Optional<io.quorate.client.KeyValue>> kvs, io.quorate.client.ResponseHeader header)
      implements io.quorate.client.MultiGetResult {}

  public record Put(
      long version, long createRevision, Optional<io.quorate.client.KeyValue> previous)
      implements OpResult.Put {}

  public record Delete(boolean deleted, Optional<io.quorate.client.KeyValue> previous)
      implements OpResult.Delete {}

  public record DeleteRange(long deleted, boolean more, Bytes resume)
      implements OpResult.DeleteRange {}

  public record Get(Optional<io.quorate.client.KeyValue> kv) implements OpResult.Get {}

  public record GetRange(List<io.quorate.client.KeyValue> kvs, boolean more, long count)
      implements OpResult.GetRange {}

  public record Transaction(boolean succeeded, List<OpResult> results)
      implements OpResult.Transaction {}

  public record LeaseChange(io.quorate.client.Lease lease, long keysDeleted, boolean more)
      implements OpResult.LeaseChange {}

  public record PutDocuments(List<Long> versions) implements OpResult.PutDocuments {}

  public record UpdateDocuments(List<Long> versions) implements OpResult.UpdateDocuments {}

  public record DeleteDocuments(long deleted, int remaining) implements OpResult.DeleteDocuments {}

  public record CollectionChange(io.quorate.client.CollectionInfo collection)
      implements OpResult.CollectionChange {}

  public record Done() implements OpResult.Done {}

  public record OperationOutcome(
      OperationId operation,
      Outcome outcome,
      long index,
      Optional<OpResult> result,
      Optional<QuorateException> rejection)
      implements io.quorate.client.OperationOutcome {}

  public record PutResult(
      long version,
      long createRevision,
      Optional<io.quorate.client.KeyValue> previous,
      io.quorate.client.WriteInfo write,
      boolean tentative)
      implements io.quorate.client.PutResult {

    @Override
    public long revision() {
      return requireCommitted(write.revision(), "revision");
    }

    @Override
    public long createRevision() {
      return requireCommitted(createRevision, "create revision");
    }

    @Override
    public long version() {
      return requireCommitted(version, "version");
    }

    /**
     * Returns the given value, or throws if it is not known yet because the put was acknowledged
     * before it was committed. Returning 0 instead would be unsafe, because a precondition
     * interprets 0 as "absent" or "unconditional".
     */
    private long requireCommitted(long value, String name) {
      if (tentative) {
        throw new IllegalStateException(
            "the put is tentative, so its "
                + name
                + " is not known yet; use withWriteConcern(WriteConcern.COMMITTED), or read the"
                + " key");
      }
      return value;
    }
  }

  public record QueryExplanation(String plan, long documentsExamined, long indexEntriesExamined)
      implements io.quorate.client.QueryExplanation {}

  public record CompletedRequest(
      String operation, Duration duration, int attempts, Optional<ErrorCode> error)
      implements RequestListener.CompletedRequest {}

  public record ResponseHeader(
      String node,
      String role,
      long epoch,
      long term,
      long appliedIndex,
      OptionalLong readIndex,
      String method,
      Optional<Duration> staleness,
      io.quorate.client.ConsistencyToken token,
      long revision)
      implements io.quorate.client.ResponseHeader {}

  public record ScanPage(
      List<io.quorate.client.KeyValue> kvs,
      Optional<String> next,
      io.quorate.client.ResponseHeader header)
      implements io.quorate.client.ScanPage {}

  public record SearchExplanation(
      Method method,
      String reason,
      long vectorsCompared,
      int candidates,
      Optional<io.quorate.client.QueryExplanation> filter)
      implements io.quorate.client.SearchExplanation {}

  public record SearchResult(
      List<Hit> hits,
      boolean exact,
      Optional<io.quorate.client.SearchExplanation> explanation,
      io.quorate.client.ResponseHeader header)
      implements io.quorate.client.SearchResult {}

  public record Hit(
      Document document,
      double score,
      double distance,
      List<io.quorate.client.SearchResult.Highlight> highlights)
      implements io.quorate.client.SearchResult.Hit {}

  public record Highlight(String field, List<io.quorate.client.SearchResult.Fragment> fragments)
      implements io.quorate.client.SearchResult.Highlight {}

  public record Fragment(String text, boolean match)
      implements io.quorate.client.SearchResult.Fragment {}

  public record Topology(long term, Optional<String> leader, List<Node> nodes, List<Node> mirrors)
      implements io.quorate.client.Topology {}

  public record Node(
      String name,
      String address,
      boolean voter,
      boolean serving,
      String id,
      Optional<String> region,
      int readWeight)
      implements io.quorate.client.Topology.Node {}

  public record TransactionResult(
      boolean succeeded, List<OpResult> results, io.quorate.client.WriteInfo write)
      implements io.quorate.client.TransactionResult {}

  public record WatchEvent(
      Type type,
      Optional<io.quorate.client.KeyValue> kv,
      Optional<io.quorate.client.KeyValue> previous,
      Optional<Document> document,
      long revision,
      boolean lastInTransaction,
      boolean snapshot,
      String cursor)
      implements io.quorate.client.WatchEvent {}

  public record WriteDocumentsResult(List<Long> versions, io.quorate.client.WriteInfo write)
      implements io.quorate.client.WriteDocumentsResult {}

  public record WriteInfo(
      io.quorate.client.ConsistencyToken token,
      WriteConcern concern,
      List<String> acknowledgedBy,
      boolean duplicate,
      OperationId operationId,
      String node,
      long revision)
      implements io.quorate.client.WriteInfo {}
}
