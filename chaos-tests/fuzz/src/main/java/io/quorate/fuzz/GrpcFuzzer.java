package io.quorate.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.primitives.Bytes;
import com.google.common.reflect.ClassPath;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.etcd.proto.WatchRequest;
import io.quorate.proto.StatusDetails;
import io.quorate.proto.internal.v1.LogShippingGrpc;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.internal.v1.TailRequest;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.proto.v1.ServerFrame;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.server.peer.SnapshotRequester;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Fuzzes all of Quorate's gRPC services on a {@link FuzzedNode}. No call may fail with an internal
 * error or succeed for a caller without the required privileges.
 *
 * <p>The first three bytes of an input select the {@link Role}, the method, and the number of
 * changes that {@link MessageMutator} makes. The rest is the request, which need not be valid.
 */
@SuppressWarnings("NullAway.Init") // fuzzerInitialize sets the fields.
public final class GrpcFuzzer {
  private static final int HEADER_BYTES = 3;
  private static final int MAX_CHANGES = 3;

  /** The methods that would disable the node or make it call a host. Only other roles call them. */
  private static final Set<MethodDescriptor<?, ?>> DESTRUCTIVE =
      Set.of(
          ClusterGrpc.getAddNodeMethod(),
          ClusterGrpc.getStartResyncMethod(),
          ClusterGrpc.getStageBackupMethod(),
          ClusterGrpc.getSetAutoFailoverMethod(),
          ClusterGrpc.getRecoverClusterMethod(),
          ClusterGrpc.getRestoreClusterMethod(),
          ClusterGrpc.getPromoteReplicaMethod(),
          ClusterGrpc.getSetReplicationModeMethod());

  private static final List<MethodDescriptor<?, ?>> METHODS = new ArrayList<>();
  private static final ListMultimap<MethodDescriptor<?, ?>, Message> SEEDS =
      ArrayListMultimap.create();

  private static final Set<String> NEVER_SUCCEEDED = new TreeSet<>();

  private static FuzzedNode node;

  private GrpcFuzzer() {}

  public static void fuzzerInitialize() throws Exception {
    node = new FuzzedNode();
    findMethods();
    var seeds = GrpcSeeds.byMethod(node.groupId());
    for (var method : METHODS) {
      if (!isEtcd(method) || seeds.containsKey(method)) {
        NEVER_SUCCEEDED.add(method.getFullMethodName());
      }
      for (var text : seeds.getOrDefault(method, List.of(""))) {
        var request = parseText(method, text);
        SEEDS.put(method, request);
        var bytes = request.toByteArray();
        for (var role : Role.values()) {
          for (var changes = 0; changes <= (mayCall(role, method) ? 1 : 0); changes++) {
            Workspace.addSeed(bytes, role.selector(), METHODS.indexOf(method), changes);
          }
        }
      }
    }
  }

  /** Lists the methods of all generated services, so that new ones are fuzzed automatically. */
  private static void findMethods() throws IOException, ReflectiveOperationException {
    var classPath = ClassPath.from(KvGrpc.class.getClassLoader());
    for (var type : classPath.getTopLevelClassesRecursive("io.quorate")) {
      if (type.getName().matches(".*\\.proto\\..*Grpc")) {
        var service = type.load().getMethod("getServiceDescriptor").invoke(null);
        METHODS.addAll(((ServiceDescriptor) service).getMethods());
      }
    }
    METHODS.sort(Comparator.comparing(MethodDescriptor::getFullMethodName));
  }

  public static void fuzzerTearDown() {
    node.printSummary(NEVER_SUCCEEDED);
  }

  public static void fuzzerTestOneInput(byte[] input) {
    if (input.length < HEADER_BYTES || node.containsCanary(input)) return;
    var role = Role.of(input[0]);
    var method = METHODS.get(Math.floorMod(input[1], METHODS.size()));
    var request = Arrays.copyOfRange(input, HEADER_BYTES, input.length);
    var changes = Math.floorMod(input[2], MAX_CHANGES + 1);
    var message = parse(method, request);
    if (changes > 0) {
      var mutator = new MessageMutator(Arrays.hashCode(input));
      // Few random inputs are parsable, so replace the others with a valid request.
      if (message == null) message = mutator.pick(SEEDS.get(method));
      for (var i = 0; i < changes; i++) message = mutator.mutate(message);
      request = message.toByteArray();
    }
    if ((role == Role.ADMIN && DESTRUCTIVE.contains(method))
        || FuzzedNode.isReserved(role, new String(request, ISO_8859_1))
        || node.containsCanary(request)) {
      return;
    }
    var requests = new ArrayList<byte[]>();
    if ((message instanceof TailRequest tail && !tail.hasStart())
        || message instanceof WatchRequest) {
      requests.add(SEEDS.get(method).getFirst().toByteArray());
    }
    requests.add(request);
    if (message instanceof WatchRequest) {
      // Varies what follows on the same stream, such as a cancellation or a progress request.
      requests.add(
          new MessageMutator(Arrays.hashCode(input)).pick(SEEDS.get(method)).toByteArray());
    }
    check(role, method, message != null, send(role, method, requests));
  }

  /** Returns the parsed request, or null if the bytes are not a valid message. */
  private static @Nullable Message parse(MethodDescriptor<?, ?> method, byte[] request) {
    try {
      return prototype(method).getParserForType().parseFrom(request);
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }

  static Message parseText(MethodDescriptor<?, ?> method, String text)
      throws TextFormat.ParseException {
    return TextFormat.parse(text, prototype(method).getClass());
  }

  private static boolean isEtcd(MethodDescriptor<?, ?> method) {
    return !method.getFullMethodName().startsWith("quorate.");
  }

  private static Message prototype(MethodDescriptor<?, ?> method) {
    var marshaller = (MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller();
    return (Message) requireNonNull(marshaller.getMessagePrototype());
  }

  private static <T> Response<T> send(
      Role role, MethodDescriptor<?, T> method, List<byte[]> requests) {
    var raw = method.toBuilder(new RawMarshaller(), method.getResponseMarshaller()).build();
    var isTail = method.equals(LogShippingGrpc.getTailMethod());
    var endless = isTail || method.getFullMethodName().matches(".*/(Watch|Observe)");
    var options =
        CallOptions.DEFAULT.withDeadlineAfter(
            endless ? FuzzedNode.STREAM_TIMEOUT : FuzzedNode.TIMEOUT);
    var response = new Response<T>();
    // The snapshot service admits a mirror only if the call's header names it as one.
    var reader =
        role == Role.MIRROR ? SnapshotRequester.Kind.MIRROR : SnapshotRequester.Kind.BACKUP;
    var port = isEtcd(method) ? node.etcdChannel(role) : node.channel(role);
    var channel = ClientInterceptors.intercept(port, reader.interceptor());
    var call = ClientCalls.asyncBidiStreamingCall(channel.newCall(raw, options), response);
    requests.forEach(request -> call.onNext(new ByteArrayInputStream(request)));
    // The node stops shipping its log as soon as the mirror closes its side of the stream.
    if (!isTail) call.onCompleted();
    return response;
  }

  private static void check(
      Role role, MethodDescriptor<?, ?> method, boolean parsable, Response<?> response) {
    var status = response.status.join();
    response.messages.forEach(MessageMutator::observe);
    var received = Bytes.concat(response.received.toArray(byte[][]::new));
    node.check(role, parsable ? status.getCode().name() : "unparsable", received);
    // gRPC itself answers an unparsable request with INTERNAL or UNKNOWN.
    var crashed =
        status.getCode() == Status.Code.INTERNAL
            || (status.getCode() == Status.Code.UNKNOWN
                && !response.hasDetails
                && !EtcdSeeds.isLockError(String.valueOf(status.getDescription())));
    if (response.internalError || (parsable && crashed)) {
      throw new AssertionError(method.getFullMethodName() + " had an internal error: " + status);
    }
    if (!status.isOk() && response.messages.isEmpty()) return;
    NEVER_SUCCEEDED.remove(method.getFullMethodName());
    if (!mayCall(role, method)) {
      throw new AssertionError(method.getFullMethodName() + " succeeded for " + role);
    }
  }

  private static boolean mayCall(Role role, MethodDescriptor<?, ?> method) {
    if (isEtcd(method)) return EtcdSeeds.mayCall(role, method);
    return switch (requireNonNull(method.getServiceName())) {
      case NodeGrpc.SERVICE_NAME -> false;
      case LogShippingGrpc.SERVICE_NAME -> role == Role.MIRROR;
      case SnapshotsGrpc.SERVICE_NAME -> role == Role.ADMIN || role == Role.MIRROR;
      case KvGrpc.SERVICE_NAME, WatchGrpc.SERVICE_NAME, LockGrpc.SERVICE_NAME ->
          role == Role.ADMIN || role == Role.RESTRICTED;
      default ->
          role == Role.ADMIN
              || (role == Role.RESTRICTED && method.equals(AuthGrpc.getWhoAmIMethod()));
    };
  }

  /** Collects the result of a call. The other fields may be read once the status is complete. */
  private static final class Response<T> implements StreamObserver<T> {
    final CompletableFuture<Status> status = new CompletableFuture<>();
    final List<Message> messages = new ArrayList<>();
    final List<byte[]> received = new ArrayList<>();
    boolean internalError;
    boolean hasDetails;

    @Override
    public void onNext(T message) {
      messages.add((Message) message);
      received.add(((Message) message).toByteArray());
      if (message instanceof ServerFrame frame) {
        for (var reply : frame.getRepliesList()) {
          internalError |= reply.getError().getCode() == ErrorCode.INTERNAL;
        }
      }
    }

    @Override
    public void onError(Throwable failure) {
      received.add(failure.toString().getBytes(UTF_8));
      var error = StatusDetails.error(Status.trailersFromThrowable(failure));
      if (error != null) {
        hasDetails = true;
        received.add(error.toByteArray());
        internalError |= error.getCode() == ErrorCode.INTERNAL;
      }
      status.complete(Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {
      status.complete(Status.OK);
    }
  }

  /** Sends the bytes of a request unchanged. */
  private static final class RawMarshaller implements MethodDescriptor.Marshaller<InputStream> {
    @Override
    public InputStream stream(InputStream value) {
      return value;
    }

    @Override
    public InputStream parse(InputStream stream) {
      return stream;
    }
  }
}
