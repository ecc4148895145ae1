package io.quorate.cli.data;

import com.google.common.base.Stopwatch;
import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import com.google.common.collect.Lists;
import com.google.common.collect.PeekingIterator;
import com.google.protobuf.ByteString;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.output.ProgressBar;
import io.quorate.cli.output.ProgressLog;
import io.quorate.client.CollectionInfo;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Consistency;
import io.quorate.client.CursorExpiredException;
import io.quorate.client.EmbedderFailedException;
import io.quorate.client.ErrorCode;
import io.quorate.client.Kv;
import io.quorate.client.Outcome;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.QuorateException;
import io.quorate.client.ResultTooLargeException;
import io.quorate.client.RolledBackException;
import io.quorate.client.SearchOptions;
import io.quorate.client.SessionExpiredException;
import io.quorate.client.Watch;
import io.quorate.client.WatchEvent;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteLostException;
import io.quorate.client.internal.ClientImpl;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.CollectionResult;
import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.DocumentList;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.QueryDocuments;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.request.embedding.EmbeddingWrites;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Makes a target collection equal to a source that keeps changing, and then switches an alias.
 *
 * <p>A pass compares both collections in ID order and writes the differences, so it needs no saved
 * progress to resume. A watch names the documents that change meanwhile, which are then read again.
 * Each pass first raises the target's revision, and makes its writes conditional on that revision.
 * A write of an earlier pass or of another process can therefore not arrive late and undo a newer
 * one.
 */
final class Reindexer {

  private static final int PAGE_SIZE = 1000;
  private static final int PROGRESS_INTERVAL = 32;
  private static final int CHANGES_PER_TURN = 10_000;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final Duration EMBEDDER_RETRY_INTERVAL = Duration.ofSeconds(1);
  private static final Duration MAX_EMBEDDER_OUTAGE = Duration.ofMinutes(10);
  private static final Duration MAX_INDEX_STALL = Duration.ofMinutes(10);

  /** How often a document may fail although the embedder accepts another text. */
  private static final int MAX_REFUSALS = 5;

  private static final int SWITCH_ATTEMPTS = 30;

  /** The longest pause of writes at first. It grows if the copy cannot keep within it. */
  private static final Duration FIRST_FENCE = Duration.ofSeconds(1);

  private static final Comparator<ByteString> ID_ORDER =
      ByteString.unsignedLexicographicalComparator();

  /** Where the vectors of the target come from. */
  enum Vectors {
    NONE,
    COPY,
    EMBED;

    static Vectors between(CollectionOptions source, CollectionOptions target) {
      if (target.embedder().isPresent()) {
        var same =
            source
                .embedder()
                .filter(it -> CollectionCommand.isSameModel(it, target.embedder().get()));
        return same.isPresent() && source.dimension() == target.dimension() ? COPY : EMBED;
      }

      if (source.dimension() == 0 || target.dimension() == 0) return NONE;
      if (source.dimension() == target.dimension()) return COPY;
      throw CommandFailure.usage(
          "vectors of %d dimensions cannot be copied to a collection of %d; give TARGET an embedder with --embedder and --model"
              .formatted(source.dimension(), target.dimension()));
    }
  }

  /**
   * What a run has done.
   *
   * @param pause the time from the successful fence to the switch, or zero without an alias
   */
  record Result(long written, long deleted, Duration pause) {}

  /**
   * Makes the target's document with an ID equal to the given one, or deletes it if that is null.
   */
  private record Change(String id, @Nullable Document document) {}

  /** Thrown if a promotion or a restore may have discarded writes to the target. */
  private static final class NewEpochException extends RuntimeException {
    private static final long serialVersionUID = 1;

    NewEpochException() {
      super("the cluster has started a new epoch");
    }
  }

  private final ClientImpl client;
  private final Kv settings;
  private final String source;
  private final long sourceCreateRevision;
  private final String target;
  private final Vectors vectors;
  private final int window;
  private final Duration timeout;
  private final ProgressLog progress;
  private final AtomicLong written = new AtomicLong();
  private final AtomicLong deleted = new AtomicLong();
  private final AtomicBoolean embedderFailing = new AtomicBoolean();

  /**
   * Creates a reindexer.
   *
   * @param window the maximum number of writes in flight
   * @param timeout the time limit of each request
   */
  Reindexer(
      ClientImpl client,
      CollectionInfo source,
      String target,
      Vectors vectors,
      int window,
      Duration timeout,
      ProgressLog progress) {
    this.client = client;
    this.settings =
        client
            .kv()
            .withConsistency(Consistency.LINEARIZABLE)
            .withWriteConcern(WriteConcern.COMMITTED)
            .withTimeout(timeout);
    this.source = source.name();
    this.sourceCreateRevision = source.createRevision();
    this.target = target;
    this.vectors = vectors;
    this.window = window;
    this.timeout = timeout;
    this.progress = progress;
  }

  /** Copies the source and, unless the alias is null, switches it. */
  Result run(@Nullable String alias) throws InterruptedException {
    while (true) {
      try (var pass = new Pass()) {
        pass.compare();
        progress.show("copying recent changes");
        pass.catchUp(describe(source));
        var pause = alias == null ? Duration.ZERO : pass.switchAlias(alias);
        return new Result(written.get(), deleted.get(), pause);
      } catch (CursorExpiredException
          | RolledBackException
          | WriteLostException
          | SessionExpiredException
          | NewEpochException e) {
        progress.note("comparing the collections again, because " + e.getMessage());
      }
    }
  }

  long written() {
    return written.get();
  }

  private Collection describe(String name) {
    var request = ReadRequest.newBuilder();
    request.getListCollectionsBuilder().setName(name);
    return client.read(settings, request).getCollections().getCollectionsList().stream()
        .findFirst()
        .orElseThrow(() -> dropped(name));
  }

  private static <T> T join(CompletableFuture<T> future) {
    try {
      return future.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  private static CommandFailure dropped(String name) {
    return CommandFailure.notFound("collection " + name + " was dropped");
  }

  private final class Pass implements AutoCloseable {
    /** The target's definition, whose revision belongs to this pass. */
    private final Collection definition;

    private final long epoch;
    private final Watch watch;
    private final ExecutorService writers = Executors.newVirtualThreadPerTaskExecutor();
    private final DocumentBatcher<Change, Void> batches =
        new DocumentBatcher<>(
            vectors == Vectors.EMBED,
            () -> window,
            changes -> CompletableFuture.runAsync(() -> write(changes), writers),
            batch -> join(batch.written()));

    /** The revision up to which the source's changes are written or queued. */
    private long followed;

    Pass() {
      var touch = Operation.newBuilder();
      touch
          .getAlterCollectionBuilder()
          .setName(target)
          .setCandidates(describe(target).getCandidates());
      var reply = client.write(settings, touch.build());
      definition = reply.getResult().getCollection().getCollection();
      if (definition.getAliasesCount() > 0) throw targetChanged();
      epoch = reply.getToken().getEpoch();
      followed = definition.getRevision();
      watch =
          client
              .collection(source)
              .withTimeout(timeout)
              .watch()
              .startAtRevision(followed + 1)
              .withKeysOnly()
              .open();
    }

    void compare() {
      var bar = new ProgressBar();
      long total = describe(source).getDocuments();
      long compared = 0;
      var copies = documents(target);
      var page = ByteString.EMPTY;
      do {
        var found = read(source, page);
        page = found.getNextPage();
        for (var document : found.getDocumentsList()) {
          while (copies.hasNext()
              && ID_ORDER.compare(copies.peek().getIdBytes(), document.getIdBytes()) < 0) {
            add(new Change(copies.next().getId(), null));
          }
          var copy =
              copies.hasNext() && copies.peek().getId().equals(document.getId())
                  ? copies.next()
                  : null;
          if (copy == null || !isCopy(copy, document)) add(new Change(document.getId(), document));
          if (++compared % PROGRESS_INTERVAL == 0) {
            progress.show(
                bar.text((double) compared / total)
                    + "%,d of %,d documents".formatted(compared, Math.max(compared, total)));
          }
        }
        if (!page.isEmpty()) follow(Duration.ZERO, found.getDocumentsList().getLast().getIdBytes());
      } while (!page.isEmpty());
      copies.forEachRemaining(extra -> add(new Change(extra.getId(), null)));
    }

    private DocumentList read(String collection, ByteString page) {
      var query =
          QueryDocuments.newBuilder()
              .setCollection(collection)
              .setLimit(PAGE_SIZE)
              .setPage(page)
              .setVectors(vectors == Vectors.COPY);
      return client
          .read(settings, ReadRequest.newBuilder().setQueryDocuments(query))
          .getDocuments();
    }

    private PeekingIterator<Document> documents(String collection) {
      var pages =
          new AbstractIterator<Iterator<Document>>() {
            private @Nullable ByteString next = ByteString.EMPTY;

            @Override
            protected @Nullable Iterator<Document> computeNext() {
              if (next == null) return endOfData();
              var page = read(collection, next);
              next = page.getNextPage().isEmpty() ? null : page.getNextPage();
              return page.getDocumentsList().iterator();
            }
          };
      return Iterators.peekingIterator(Iterators.concat(pages));
    }

    private boolean isCopy(Document copy, Document original) {
      return copy.getVersion() == original.getVersion()
          && copy.getMetadata().equals(original.getMetadata())
          && switch (vectors) {
            case NONE -> !copy.getVectorOmitted();
            case COPY -> copy.getVectorList().equals(original.getVectorList());
            case EMBED ->
                copy.getVectorOmitted() == (hasText(original) || original.getVectorOmitted());
          };
    }

    private boolean hasText(Document document) {
      return !EmbeddingWrites.find(document.getMetadata(), definition.getEmbedder().getField())
          .isEmpty();
    }

    /**
     * Queues the changes that the watch has received.
     *
     * @param lastId the last ID that has been compared, or null if all have. Later pages will
     *     contain the changes of higher IDs
     */
    private void follow(Duration wait, @Nullable ByteString lastId) {
      var ids = new LinkedHashSet<String>();
      for (int i = 0; i < CHANGES_PER_TURN; i++) {
        WatchEvent event = watch.poll(i == 0 ? wait : Duration.ZERO).orElse(null);
        if (event == null) break;
        var id = event.document().orElseThrow(() -> dropped(source)).id();
        if (lastId == null || ID_ORDER.compare(ByteString.copyFromUtf8(id), lastId) <= 0)
          ids.add(id);
        if (event.lastInTransaction()) followed = event.revision();
      }
      Lists.partition(List.copyOf(ids), PAGE_SIZE).forEach(this::copy);
    }

    private void copy(List<String> ids) {
      var get =
          GetDocuments.newBuilder()
              .setCollection(source)
              .addAllIds(ids)
              .setVectors(vectors == Vectors.COPY);
      var current = new HashMap<String, Document>();
      try {
        client
            .read(settings, ReadRequest.newBuilder().setGetDocuments(get))
            .getDocuments()
            .getDocumentsList()
            .forEach(document -> current.put(document.getId(), document));
      } catch (ResultTooLargeException e) {
        if (ids.size() == 1) throw e;
        Lists.partition(ids, (ids.size() + 1) / 2).forEach(this::copy);
        return;
      }
      ids.forEach(id -> add(new Change(id, current.get(id))));
    }

    /** Copies all changes that a description of the source includes. */
    void catchUp(Collection described) {
      if (described.getCreateRevision() != sourceCreateRevision) throw dropped(source);
      var idle = Stopwatch.createStarted();
      while (followed < described.getDataRevision()) {

        long before = followed;
        follow(POLL_INTERVAL, null);
        if (followed > before) idle.reset().start();
        if (idle.elapsed().compareTo(timeout) > 0) {
          throw CommandFailure.failed(
              "no changes of %s arrived within %d s".formatted(source, timeout.toSeconds()));
        }
      }
      batches.flush();
    }

    /** Switches the alias, and returns for how long the source was fenced. */
    Duration switchAlias(String alias) throws InterruptedException {
      awaitIndexes();
      // If the vectors were copied, the target's embedder has not been used yet.
      if (vectors == Vectors.COPY && definition.hasEmbedder()) testEmbedder();
      for (int attempt = 0; attempt < SWITCH_ATTEMPTS; attempt++) {
        var ttl = FIRST_FENCE.multipliedBy(1 + attempt / 3);
        progress.show("copying the last changes");
        var catchingUp = Stopwatch.createStarted();
        var described = describe(source);
        if (!described.getAliasesList().contains(alias)) {
          throw CommandFailure.refused("alias %s no longer refers to %s".formatted(alias, source));
        }
        catchUp(described);
        // The changes that arrived meanwhile will take about as long.
        if (catchingUp.elapsed().compareTo(ttl.dividedBy(3)) > 0) continue;
        var _ = describeTarget();
        var paused = Stopwatch.createStarted();
        if (trySwitch(alias, ttl)) return paused.elapsed();
      }
      throw CommandFailure.failed(
          "%s changes faster than it can be copied, so alias %s was not switched; raise --window, or reduce the writes"
              .formatted(source, alias));
    }

    /**
     * Waits until searches would take at most about twice as long on the target as on the source.
     */
    private void awaitIndexes() throws InterruptedException {
      var stall = Stopwatch.createStarted();
      long fewest = Long.MAX_VALUE;
      while (stall.elapsed().compareTo(MAX_INDEX_STALL) < 0) {
        var original = describe(source);
        var copy = describeTarget();
        var behind =
            copy.getIndexingList().stream()
                .filter(index ->
                    unindexed(copy, index.getKind())
                        > 2 * unindexed(original, index.getKind()) + PAGE_SIZE)
                .findFirst()
                .orElse(null);
        if (behind == null) return;
        long remaining = unindexed(copy, behind.getKind());
        if (remaining < fewest) stall.reset().start();
        fewest = Math.min(fewest, remaining);
        progress.show(
            "indexing: %,d of %,d documents, about %,d s left"
                .formatted(
                    behind.getDocuments(),
                    copy.getDocuments(),
                    1 + behind.getRemainingMs() / 1000));
        catchUp(original);
        Thread.sleep(POLL_INTERVAL);
      }
      throw CommandFailure.failed(
          "the search indexes of " + target + " make no progress; check `quorate status`");
    }

    private static long unindexed(Collection collection, String kind) {
      return collection.getIndexingList().stream()
          .filter(index -> index.getKind().equals(kind))
          .mapToLong(index -> collection.getDocuments() - index.getDocuments())
          .sum();
    }

    private boolean trySwitch(String alias, Duration ttl) {
      var fence = Operation.newBuilder();
      fence.getFenceCollectionBuilder().setName(source).setTtlMs((int) ttl.toMillis());
      CollectionResult fenced = submit(fence).getResult().getCollection();
      catchUp(fenced.getCollection());
      var set = Operation.newBuilder();
      set.getSetAliasBuilder()
          .setAlias(alias)
          .setCollection(target)
          .getCopyBuilder()
          .setFence(fenced.getFence())
          .setCopiedRevision(followed)
          .setTargetRevision(definition.getRevision());
      try {
        var _ = client.write(settings, set.build());
        return true;
      } catch (PreconditionFailedException e) {
        progress.note(e.getMessage() + "; trying again");
        return false;
      }
    }

    private Collection describeTarget() {
      var described = describe(target);
      if (described.getRevision() < definition.getRevision()) throw new NewEpochException();
      if (described.getRevision() > definition.getRevision()) throw targetChanged();
      return described;
    }

    private CommandFailure targetChanged() {
      return CommandFailure.failed(
          "collection %s was altered, was given an alias, or is the target of another reindex"
              .formatted(target));
    }

    private WriteReply submit(Operation.Builder operation) {
      var reply = client.write(settings, operation.build());
      if (reply.getToken().getEpoch() != epoch) throw new NewEpochException();
      return reply;
    }

    private void add(Change change) {
      int bytes =
          change.document == null ? change.id.length() : change.document.getSerializedSize();
      batches.add(change.id, change, bytes);
    }

    /** Writes a batch. If it is rejected, its halves are tried, down to the document at fault. */
    private void write(List<Change> changes) {
      var outage = Stopwatch.createStarted();
      int refusals = 0;
      while (true) {
        try {
          if (!submit(toOperation(changes)).getResult().getTransaction().getSucceeded())
            throw targetChanged();
          changes.forEach(
              change -> (change.document == null ? deleted : written).incrementAndGet());
          embedderFailing.set(false);
          return;
        } catch (QuorateException e) {
          boolean embedder = e.code() == ErrorCode.EMBEDDER_FAILED;
          if (!embedder
              && e.code() != ErrorCode.TOO_LARGE
              && e.code() != ErrorCode.INVALID_ARGUMENT) {
            throw e;
          }
          if (e.outcome() == Outcome.UNKNOWN) {
            // Writing the batch twice is harmless, but an earlier attempt must not arrive later.
            var _ = client.resolve(e.operationId().orElseThrow(() -> e));
          }
          if (changes.size() > 1) {
            Lists.partition(changes, (changes.size() + 1) / 2).forEach(this::write);
            return;
          }
          var name = "document \"%s\"".formatted(changes.getFirst().id);
          var position = String.valueOf(e.getMessage()).startsWith(name) ? "" : name + ": ";
          refusals = embedder && embedderWorks() ? refusals + 1 : 0;
          if (!embedder || refusals == MAX_REFUSALS) {
            throw CommandFailure.of(e)
                .withContext(position, "Change or delete this document in " + source + ".");
          }
          // An embedder that has never worked is more likely misconfigured than temporarily down.
          if ((refusals == 0 && written.get() == 0)
              || outage.elapsed().compareTo(MAX_EMBEDDER_OUTAGE) > 0) {
            throw e;
          }
          if (!embedderFailing.getAndSet(true)) {
            progress.note(
                "%s; retrying for up to %d minutes"
                    .formatted(e.getMessage(), MAX_EMBEDDER_OUTAGE.toMinutes()));
          }
        }
        try {
          Thread.sleep(EMBEDDER_RETRY_INTERVAL);
        } catch (InterruptedException passEnded) {
          Thread.currentThread().interrupt();
          throw new CompletionException(passEnded);
        }
      }
    }

    private void testEmbedder() {
      var _ =
          client
              .collection(target)
              .withTimeout(timeout)
              .searchSimilar("test", SearchOptions.nearest(1));
    }

    private boolean embedderWorks() {
      try {
        testEmbedder();
        return true;
      } catch (EmbedderFailedException e) {
        return false;
      }
    }

    private Operation.Builder toOperation(List<Change> changes) {
      var plain = PutDocuments.newBuilder().setCollection(target);
      var embedded = PutDocuments.newBuilder().setCollection(target).setEmbed(true);
      var delete = DeleteDocuments.newBuilder().setCollection(target);
      for (var change : changes) {
        var original = change.document;
        if (original == null) {
          delete.addIds(change.id);
          continue;
        }
        // A document that has a vector but no text is rejected, so that it cannot lose its vector.
        boolean embeds =
            vectors == Vectors.EMBED && (hasText(original) || original.getVectorOmitted());
        (embeds ? embedded : plain)
            .addDocuments(original.toBuilder().clearVectorOmitted())
            .addVersions(original.getVersion());
      }
      var transaction = Transaction.newBuilder();
      transaction
          .addComparesBuilder()
          .getDocumentBuilder()
          .setCollection(target)
          .setDefinition(true)
          .getCompareBuilder()
          .setRevision(definition.getRevision());
      if (plain.getDocumentsCount() > 0) transaction.addThenBuilder().setPutDocuments(plain);
      if (embedded.getDocumentsCount() > 0) transaction.addThenBuilder().setPutDocuments(embedded);
      if (delete.getIdsCount() > 0) transaction.addThenBuilder().setDeleteDocuments(delete);
      return Operation.newBuilder().setTransaction(transaction);
    }

    @Override
    public void close() {
      writers.shutdownNow();
      watch.close();
    }
  }
}
