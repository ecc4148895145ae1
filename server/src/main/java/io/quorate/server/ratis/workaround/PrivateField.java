package io.quorate.server.ratis.workaround;

import java.lang.reflect.Field;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The private fields of Ratis that the workarounds read or replace by reflection, which is the last
 * resort where Ratis offers neither a setting nor a method. {@code PrivateFieldTest} checks that
 * each of them exists with its expected type, and that no other class bypasses access checks.
 */
public enum PrivateField {
  DIVISION_PROPERTIES("server.impl.RaftServerImpl", "divisionProperties", "DivisionProperties"),
  TRANSACTION_MANAGER("server.impl.RaftServerImpl", "transactionManager", "TransactionManager"),
  SERVER_EXECUTOR("server.impl.RaftServerImpl", "serverExecutor", "ExecutorService"),
  ROLE("server.impl.RaftServerImpl", "role", "RoleInfo"),
  LIFE_CYCLE("server.impl.RaftServerImpl", "lifeCycle", "LifeCycle"),
  CONFIGURATIONS("server.impl.ServerState", "configurationManager", "ConfigurationManager"),

  STORAGE(
      "server.impl.ServerState",
      "raftStorage",
      "MemoizedCheckedSupplier<RaftStorageImpl, IOException>"),
  LOG("server.impl.ServerState", "log", "MemoizedSupplier<RaftLog>"),
  LOG_CACHE("server.raftlog.segmented.SegmentedRaftLog", "cache", "SegmentedRaftLogCache"),
  EVICTION_POLICY(
      "server.raftlog.segmented.SegmentedRaftLogCache",
      "evictionPolicy",
      "CacheInvalidationPolicy"),
  LOG_WRITER(
      "server.raftlog.segmented.SegmentedRaftLog", "fileLogWorker", "SegmentedRaftLogWorker"),
  WRITER_QUEUE(
      "server.raftlog.segmented.SegmentedRaftLogWorker", "queue", "DataBlockingQueue<Task>"),
  WRITER_WAKE_UP("server.raftlog.segmented.SegmentedRaftLogWorker", "WAKE_UP_TASK", "Task"),
  WRITER_COMMIT_EVENT(
      "server.raftlog.segmented.SegmentedRaftLogWorker", "submitUpdateCommitEvent", "Runnable"),
  FINALIZED_START_INDEX(
      "server.raftlog.segmented.SegmentedRaftLogWorker$FinalizeLogSegment", "startIndex", "long"),
  TRUNCATED_SEGMENTS(
      "server.raftlog.segmented.SegmentedRaftLogWorker$TruncateLog",
      "segments",
      "TruncationSegments"),

  APPENDERS("server.impl.LeaderStateImpl", "senders", "SenderList"),
  APPEND_TIMEOUTS("grpc.server.GrpcLogAppender", "scheduler", "TimeoutExecutor"),
  APPEND_STREAMS("grpc.server.GrpcLogAppender", "appendLogRequestObserver", "StreamObservers"),
  ENTRY_STREAM(
      "grpc.server.GrpcLogAppender$StreamObservers",
      "appendLog",
      "CallStreamObserver<AppendEntriesRequestProto>"),
  SERVER_BOSSES("grpc.server.GrpcServicesImpl", "serverBosses", "EventLoopGroup"),
  SERVER_WORKERS("grpc.server.GrpcServicesImpl", "serverWorkers", "EventLoopGroup"),
  CLIENT_FACTORY(
      "util.PeerProxyMap", "createProxy", "CheckedFunction<RaftPeer, PROXY, IOException>"),
  STUB_POOL(
      "grpc.server.GrpcServerProtocolClient",
      "pool",
      "GrpcStubPool<RaftServerProtocolServiceStub>"),
  CLIENT_EVENT_LOOPS("grpc.server.GrpcServerProtocolClient", "eventLoopGroup", "EventLoopGroup"),
  CHANNEL("grpc.server.GrpcServerProtocolClient", "channel", "ManagedChannel"),
  ASYNC_STUB("grpc.server.GrpcServerProtocolClient", "asyncStub", "RaftServerProtocolServiceStub"),
  BLOCKING_STUB(
      "grpc.server.GrpcServerProtocolClient",
      "blockingStub",
      "RaftServerProtocolServiceBlockingStub"),
  HEARTBEAT_CHANNEL("grpc.server.GrpcServerProtocolClient", "hbChannel", "ManagedChannel"),
  HEARTBEAT_STUB(
      "grpc.server.GrpcServerProtocolClient", "hbAsyncStub", "RaftServerProtocolServiceStub");

  private static final Map<PrivateField, Field> RESOLVED = new ConcurrentHashMap<>();

  private final String owner;
  private final String fieldName;

  /** The declared type that the callers rely on, written with simple class names. */
  final String type;

  PrivateField(String owner, String fieldName, String type) {
    this.owner = "org.apache.ratis." + owner;
    this.fieldName = fieldName;
    this.type = type;
  }

  /** Returns the value of a field that is never null. */
  public Object get(Object instance) {
    return Objects.requireNonNull(find(instance));
  }

  /** Returns the value of a static field that is never null. */
  public Object getStatic() {
    return Objects.requireNonNull(find(null));
  }

  public @Nullable Object find(@Nullable Object instance) {
    try {
      return field().get(instance);
    } catch (IllegalAccessException e) {
      throw unsupported(e);
    }
  }

  public void set(Object instance, Object value) {
    try {
      field().set(instance, value);
    } catch (IllegalAccessException e) {
      throw unsupported(e);
    }
  }

  /** Replaces a value, which must be of type {@code T}, with the result of a function. */
  @SuppressWarnings("unchecked")
  public <T> void replace(Object instance, UnaryOperator<T> replacement) {
    set(instance, replacement.apply((T) get(instance)));
  }

  Field field() {
    return RESOLVED.computeIfAbsent(this, PrivateField::resolve);
  }

  private Field resolve() {
    try {
      Field field =
          Class.forName(owner, false, PrivateField.class.getClassLoader())
              .getDeclaredField(fieldName);
      field.setAccessible(true);
      return field;
    } catch (ReflectiveOperationException e) {
      throw unsupported(e);
    }
  }

  private IllegalStateException unsupported(Exception cause) {
    return new IllegalStateException(
        "unsupported Ratis version: cannot access the private field %s.%s; see docs/development/design/ratis-workarounds.md"
            .formatted(owner, fieldName),
        cause);
  }
}
