package io.quorate.server.request.read;

import io.quorate.command.Bytes;
import io.quorate.document.IndexBehindException;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Evidence;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ScanPage;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.LeaderChangeNotifier;
import io.quorate.server.storage.state.StateAccess;
import io.quorate.server.transport.peer.PeerTransport;
import io.quorate.server.transport.rpc.Futures;
import io.quorate.store.CorruptStateException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Serves reads: waits for the basis, takes a view, reads it, checks the basis again, and says in
 * the reply what it rests on.
 */
public final class ReadService implements ReadApi, AutoCloseable {
  /** After which a state is looked at again that is not yet what a read needs. */
  private static final Duration LATER = Duration.ofMillis(5);

  /** The same for an index, which has better things to do than to be asked. */
  private static final Duration INDEXING = Duration.ofMillis(100);

  /** How long a read waits before it tries again to reserve memory. */
  private static final Duration MEMORY_RETRY = Duration.ofMillis(100);

  /** With less time left, the read is refused instead, so that the caller learns the reason. */
  private static final Duration MEMORY_RETRY_MARGIN = Duration.ofSeconds(1);

  private final Consensus replicator;
  private final ReadBarrier barrier;
  private final StateAccess replica;
  private final ResponseHeaders evidences;
  final CursorTable pages;
  private final ReadFailures failures;

  private final Executor threads;

  /** Single keys, which are mostly in memory. */
  private final ExecutorService shortReads =
      Executors.newThreadPerTaskExecutor(NodeThreads.virtual().factory());

  /**
   * Ranges. Not virtual threads: inside of RocksDB, where a cold disk is waited for, each would
   * keep a processor from all others. What comes when all are busy waits.
   */
  private final ExecutorService longReads =
      Executors.newFixedThreadPool(
          Math.max(8, 2 * Runtime.getRuntime().availableProcessors()),
          NodeThreads.platform().name("quorate-read-", 0).factory());

  /**
   * @param nodeName in evidence
   * @param pins what scans may pin
   * @param corrupt told when a read finds the state damaged; the node must then stop serving it
   * @param threads where a read begins, which may have to wait for the state
   */
  public ReadService(
      Consensus replicator,
      StateAccess replica,
      PeerTransport links,
      ReadIndex readIndex,
      LeaderChangeNotifier watch,
      String nodeName,
      CursorLimits pins,
      Consumer<CorruptStateException> corrupt,
      Executor threads) {
    this(
        replicator,
        replica,
        links,
        readIndex,
        watch,
        nodeName,
        pins,
        corrupt,
        threads,
        System::nanoTime);
  }

  ReadService(
      Consensus replicator,
      StateAccess replica,
      PeerTransport links,
      ReadIndex readIndex,
      LeaderChangeNotifier watch,
      String nodeName,
      CursorLimits pins,
      Consumer<CorruptStateException> corrupt,
      Executor threads,
      LongSupplier nanoTime) {
    this.threads = threads;
    this.replicator = replicator;
    var points =
        new ReadPointResolver(
            replicator, readIndex, new RemoteReadIndex(replicator, links, nanoTime), watch);
    this.barrier = new ReadBarrier(replicator, replica, points, readIndex.lease(), nanoTime);
    this.replica = replica;
    this.evidences = new ResponseHeaders(replicator, nodeName);
    this.pages = new CursorTable(replica, replicator.self(), pins, nanoTime);
    this.failures = new ReadFailures(replica, corrupt);
  }

  /**
   * For a node that begins without a state: refuses reads until {@link #catchUp} has reached what
   * was committed by then.
   */
  public void withhold() {
    barrier.withhold();
  }

  /** Whether this node, which began without a state, has not received it yet. */
  public boolean isWithheld() {
    return barrier.isWithheld();
  }

  /** To be called now and then, by one thread; does not block. */
  public void catchUp() {
    barrier.catchUp();
  }

  /** How many states are pinned by scans. */
  public int pinnedScans() {
    return pages.size();
  }

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext call) {
    return Futures.callOn(threads, () -> dispatch(request, call));
  }

  private CompletableFuture<ReadReply> dispatch(ReadRequest request, RequestContext call) {
    return failures.guard(
        () -> {
          if (request.hasScan()) {
            return readPage(request.getScan(), request.getOptions(), call);
          }
          Query query = Query.of(request, call);
          return serve(
              request.getOptions(),
              call,
              new ReadOperation<ReadReply.Builder, ReadReply>() {
                @Override
                public boolean isLong() {
                  return query.isLong();
                }

                @Override
                public ReadReply.Builder read(ViewHandle taken) {
                  var reply = ReadReply.newBuilder();
                  query.answer(
                      taken.view().metered(call.memory()::grow),
                      replica.indexes(taken.generation()),
                      reply);
                  return reply;
                }

                @Override
                public ReadReply finish(
                    ReadReply.Builder reply, ViewHandle taken, Evidence evidence) {
                  return reply.setEvidence(evidence).build();
                }
              });
        });
  }

  @Override
  public List<CompletableFuture<ReadReply>> readAll(
      List<ReadRequest> gets, RequestContext call, Executor answering) {
    var together = new ReadBatch(gets, call.memory());
    if (!together.isEmpty()) {
      threads.execute(
          () ->
              Futures.whenDone(
                  failures.guard(() -> serve(gets.getFirst().getOptions(), call, together)),
                  (replies, failure) ->
                      Futures.answer(answering, () -> together.complete(replies, failure))));
    }
    return together.answers();
  }

  @Override
  public CompletableFuture<PinnedScan> scan(ScanRequest request, RequestContext call) {
    return failures.guard(
        () -> {
          if (!request.getPage().isEmpty()) {
            throw RequestException.invalid(
                "a streamed scan starts anew; continue a page with a read");
          }
          return serve(
              request.getOptions(),
              call,
              new FirstPage.OfStream(
                  ScanRange.of(replicator.groupId(), request), pages, failures, call.memory()));
        });
  }

  private CompletableFuture<ReadReply> readPage(
      ScanRequest request, ReadOptions options, RequestContext call) {
    ScanRange range = ScanRange.of(replicator.groupId(), request);
    if (request.getPage().isEmpty()) {
      return serve(
          options,
          call,
          new FirstPage.OfRead(range, range.start(), request.getPin(), pages, call.memory()));
    }
    PageToken token = PageToken.decode(request.getPage(), range);
    if (request.getRelease()) {
      pages.release(token);
      return CompletableFuture.completedFuture(
          ReadReply.newBuilder().setScan(ScanPage.getDefaultInstance()).build());
    }
    return token.isPinned()
        ? CompletableFuture.supplyAsync(() -> pages.find(token), longReads)
            .thenCompose(pin -> pin.inTurn(() -> pinnedPage(range, token, pin, call), longReads))
        : serve(
            options,
            call,
            new FirstPage.OfRead(range, token.resume(), request.getPin(), pages, call.memory()));
  }

  private static ReadReply pinnedPage(
      ScanRange range, PageToken token, CursorTable.Pin pin, RequestContext call) {
    if (call.deadline().isPast()) { // It has been asked for again, most likely.
      throw RequestException.timeout(
          Outcome.NOT_APPLIED, "the deadline passed while earlier pages of this scan were read");
    }
    var slice = pin.read(view -> range.read(view.metered(call.memory()::grow), token.resume()));
    ScanPage.Builder page = ScanRange.page(slice);
    Bytes resume = slice.resume();
    if (resume.isEmpty()) {
      pin.finished();
    } else {
      page.setNextPage(pin.token(range, resume).encode());
    }
    return ReadReply.newBuilder().setScan(page).setEvidence(pin.evidence()).build();
  }

  private <B, T> CompletableFuture<T> serve(
      ReadOptions options, RequestContext call, ReadOperation<B, T> reading) {
    return serve(options, call, reading, false);
  }

  private <B, T> CompletableFuture<T> serve(
      ReadOptions options, RequestContext call, ReadOperation<B, T> reading, boolean strict) {
    CompletableFuture<ReadCondition> basis = barrier.await(options, call.deadline(), strict);
    boolean atOnce = basis.isDone() && !reading.isLong();
    return atOnce
        ? basis.thenCompose(reached -> readOn(reached, options, call, reading, strict))
        : basis.thenComposeAsync(
            reached -> readOn(reached, options, call, reading, strict),
            reading.isLong() ? longReads : shortReads);
  }

  private <B, T> CompletableFuture<T> readOn(
      ReadCondition basis,
      ReadOptions options,
      RequestContext call,
      ReadOperation<B, T> reading,
      boolean strict) {
    long generation = replica.generation();
    try (ViewHandle taken = new ViewHandle(replica.view(), generation)) {
      if (taken.view().applied().index() < basis.index() || replica.generation() != generation) {
        return later(call.deadline(), LATER)
            .thenCompose(_ -> serve(options, call, reading, strict));
      }
      long reserved = call.memory().bytes();
      B answer;
      try {
        call.memory().beginAttempt();
        answer = reading.read(taken);
      } catch (RequestException refused) {
        // Waiting while holding memory could deadlock, so the read releases it and starts over.
        call.memory().abandonAttempt(reserved);
        if (refused.error().getCode() != ErrorCode.OVERLOADED
            || call.deadline().remaining().compareTo(MEMORY_RETRY_MARGIN) < 0) {
          throw refused;
        }
        return later(call.deadline(), MEMORY_RETRY)
            .thenCompose(_ -> serve(options, call, reading, strict));
      } catch (IndexBehindException notYet) {
        call.memory().resize(reserved);
        if (call.deadline().remaining().compareTo(INDEXING.multipliedBy(2)) < 0) {
          throw RequestException.timeout(Outcome.NOT_APPLIED, String.valueOf(notYet.getMessage()));
        }
        return later(call.deadline(), INDEXING)
            .thenCompose(_ -> serve(options, call, reading, strict));
      }
      var staleness = barrier.staleness(basis, taken.view());
      if (staleness.isEmpty()) {
        call.memory().resize(reserved);
        return serve(options, call, reading, true);
      }
      return CompletableFuture.completedFuture(
          reading.finish(answer, taken, evidences.of(taken.view(), basis, staleness.getAsLong())));
    }
  }

  /**
   * The state was opened anew, behind the position that it had reached: it must get there again.
   */
  private static CompletableFuture<Void> later(Deadline deadline, Duration pause) {
    if (deadline.isPast()) {
      return CompletableFuture.failedFuture(new TimeoutException());
    }
    return new CompletableFuture<Void>()
        .completeOnTimeout(null, pause.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Override
  public void close() {
    pages.close();
    shortReads.close();
    longReads.close();
  }
}
