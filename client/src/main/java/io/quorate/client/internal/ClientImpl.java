package io.quorate.client.internal;

import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.opentelemetry.api.OpenTelemetry;
import io.quorate.client.Admin;
import io.quorate.client.ClientSettings;
import io.quorate.client.CollectionInfo;
import io.quorate.client.Consistency;
import io.quorate.client.DocumentCollection;
import io.quorate.client.Elections;
import io.quorate.client.HistoryRecording;
import io.quorate.client.Kv;
import io.quorate.client.Leases;
import io.quorate.client.Locks;
import io.quorate.client.OperationId;
import io.quorate.client.OperationOutcome;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReadPreference;
import io.quorate.client.Replication;
import io.quorate.client.RequestListener;
import io.quorate.client.Topology;
import io.quorate.client.TransactionResult;
import io.quorate.client.WriteConcern;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.SetAlias;
import io.quorate.proto.v1.WriteReply;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link QuorateClient} by wiring the internal components together. Created only by
 * {@link io.quorate.client.QuorateClientBuilder}. Thread-safe.
 */
public final class ClientImpl implements QuorateClient {
  /**
   * How long {@link #close} waits for the server to close the session. A session that is not closed
   * in time expires on the server.
   */
  private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(250);

  private final ClientContext context;
  private final KvCalls kvCalls;
  private final CallOptions callOptions;
  private final UnaryRpcClient unary;
  private final AtomicBoolean closed = new AtomicBoolean();

  public ClientImpl(
      ClientSettings settings,
      ChannelSecurity security,
      @Nullable Executor callbacks,
      @Nullable HistoryRecording recording,
      @Nullable OpenTelemetry openTelemetry,
      @Nullable RequestListener listener) {
    var tracer = CallTracer.of(openTelemetry, listener);
    // Open the operation history file first, so that no threads are leaked if the file cannot be
    // opened.
    var recorded = recording == null ? null : (HistorySettings) recording.content;
    var history = recorded == null ? null : RecordedKvCalls.openHistory(recorded, settings);
    context = new ClientContext(settings, security, callbacks, tracer);
    kvCalls =
        recorded == null || history == null
            ? new KvCalls(context)
            : new RecordedKvCalls(context, history, recorded.file());
    callOptions = CallOptions.of(settings);
    unary = new UnaryRpcClient(context);
  }

  /**
   * Opens a channel to one node with this client's TLS options and token, for Quorate's own tools.
   * The caller must shut the channel down before it closes the client.
   */
  public ManagedChannel openChannel(String address) {
    context.channels.security.refresh();
    return context.channels.open(address, context.settings.timeout().toMillis());
  }

  /**
   * Sends an idempotent administrative request, for Quorate's own tools.
   *
   * @param address the node to ask, or null for any node
   */
  public <Q, A> A query(@Nullable String address, MethodDescriptor<Q, A> method, Q request) {
    return query(address, method, request, context.settings.timeout());
  }

  /** Works like {@link #query(String, MethodDescriptor, Object)}, with another timeout. */
  public <Q, A> A query(
      @Nullable String address, MethodDescriptor<Q, A> method, Q request, Duration timeout) {
    return address == null
        ? unary.query(method, request, timeout)
        : unary.queryNode(address, method, request, timeout);
  }

  /**
   * Sets a listener for the protocol messages from which the results of administrative calls,
   * transactions and {@link #resolve} are decoded. The CLI prints these messages in the JSON form
   * of the HTTP API. The listener is called before the call returns, on any thread.
   */
  public void setReplyListener(Consumer<Object> listener) {
    context.replyListener = listener;
  }

  /**
   * Runs a transaction that the CLI has parsed into a protocol message. It is not recorded in the
   * operation history.
   */
  public TransactionResult transaction(
      io.quorate.proto.v1.Transaction transaction, WriteConcern concern) {
    return context.block(
        callOptions.timeout(),
        transaction.getSerializedSize(),
        scope -> kvCalls.transaction(callOptions.with(concern), transaction, scope));
  }

  /** Runs a read that only the CLI offers, with the options of a view from {@link #kv}. */
  public ReadReply read(Kv view, ReadRequest.Builder request) {
    CallOptions options = ((KvImpl) view).callOptions();
    return context.block(options.timeout(), 0, scope -> kvCalls.read(options, request, scope));
  }

  /** Runs a write that only the CLI offers, with the options of a view from {@link #kv}. */
  public WriteReply write(Kv view, Operation operation) {
    CallOptions options = ((KvImpl) view).callOptions();
    return context
        .block(
            options.timeout(),
            operation.getSerializedSize(),
            scope -> kvCalls.write(options, operation, scope))
        .reply();
  }

  @Override
  public Optional<String> setAlias(String alias, String collection) {
    return Optional.of(change(SetAlias.newBuilder().setAlias(alias).setCollection(collection)))
        .filter(previous -> !previous.isEmpty());
  }

  @Override
  public String dropAlias(String alias) {
    return change(SetAlias.newBuilder().setAlias(alias).setDrop(true));
  }

  private String change(SetAlias.Builder alias) {
    var reply = write(kv(), Operation.newBuilder().setSetAlias(alias).build());
    return reply.getResult().getCollection().getPrevious();
  }

  @Override
  public Kv kv() {
    return new KvImpl(context, kvCalls, callOptions);
  }

  @Override
  public DocumentCollection collection(String name) {
    return new CollectionImpl(context, new DocumentCalls(kvCalls, name), callOptions);
  }

  @Override
  public List<CollectionInfo> collections() {
    return context.block(
        callOptions.timeout(), 0, scope -> DocumentCalls.list(kvCalls, callOptions, scope));
  }

  @Override
  public Leases leases() {
    return new LeasesImpl(context, new LeaseCalls(kvCalls), callOptions);
  }

  @Override
  public Locks locks() {
    return new LocksImpl(LockCalls.of(context, kvCalls, callOptions));
  }

  @Override
  public Elections elections() {
    return new ElectionsImpl(LockCalls.of(context, kvCalls, callOptions));
  }

  @Override
  public Admin admin() {
    return new AdminImpl(unary, context.settings.timeout());
  }

  @Override
  public Replication replication() {
    var kv = new KvImpl(context, kvCalls, callOptions.with(Consistency.LINEARIZABLE));
    return new ReplicationImpl(unary, kv, context.settings.timeout());
  }

  @Override
  public void awaitReady(Duration timeout) {
    // The read names no key, so it needs no permission.
    var unused =
        kv().withConsistency(Consistency.LINEARIZABLE)
            .withReadPreference(ReadPreference.PRIMARY)
            .withTimeout(timeout)
            .multiGet(List.of());
  }

  @Override
  public OperationOutcome resolve(OperationId operation) {
    return context.block(callOptions.timeout(), 0, scope -> kvCalls.resolve(operation, scope));
  }

  @Override
  public CompletableFuture<OperationOutcome> resolveAsync(OperationId operation) {
    return context.async(callOptions.timeout(), 0, scope -> kvCalls.resolve(operation, scope));
  }

  @Override
  public Topology topology() {
    return context.calls.members().topology();
  }

  @Override
  public boolean isClosed() {
    return closed.get();
  }

  @Override
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    context.watches.forEach(WatchCall::close);
    var sessionClosed = new CountDownLatch(1);
    var submitted = context.loop.tryExecute(() -> closeSession(sessionClosed));
    await(submitted ? sessionClosed : new CountDownLatch(0), CLOSE_TIMEOUT);
    var stopped = new CountDownLatch(1);
    if (context.loop.tryExecute(
        () -> {
          try {
            context.calls.close();
          } finally {
            context.channels.closeAll();
            context.loop.close(context.channels::allTerminated);
            stopped.countDown();
          }
        })) {
      await(stopped, CLOSE_TIMEOUT);
    }
    // Stop the background lease renewers explicitly. The client is now closed, so their timers
    // will never fire and they would not stop by themselves.
    context.renewers.forEach(LeaseRenewer::close);
    // Another thread may have started a watch while the client was closing.
    context.watches.forEach(WatchCall::close);
    if (kvCalls instanceof RecordedKvCalls recorded) {
      recorded.close();
    }
  }

  private void closeSession(CountDownLatch done) {
    var closing = context.calls.sessions().close(CLOSE_TIMEOUT.toNanos());
    if (closing == null) {
      done.countDown();
    } else {
      var unused = closing.whenComplete((response, failure) -> done.countDown());
    }
  }

  /** Waits for the latch until the timeout, even if the thread is interrupted. */
  private static void await(CountDownLatch latch, Duration timeout) {
    var deadline = System.nanoTime() + timeout.toNanos();
    var unused =
        Uninterruptibly.call(() -> latch.await(deadline - System.nanoTime(), TimeUnit.NANOSECONDS));
  }
}
