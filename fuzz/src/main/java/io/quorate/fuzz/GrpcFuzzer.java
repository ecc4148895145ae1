package io.quorate.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.primitives.Bytes;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.ServerFrame;
import io.quorate.server.transport.rpc.GrpcErrorMapper;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Fuzzes the gRPC services of a {@link FuzzedNode}. No call may fail with an internal error or
 * succeed for a caller without the required privileges.
 *
 * <p>The first three bytes of an input select the {@link Role}, the method, and the number of
 * changes that {@link MessageMutator} makes. The rest is the request, which need not be valid.
 */
@SuppressWarnings("NullAway.Init") // fuzzerInitialize sets the fields.
public final class GrpcFuzzer {
  private static final int HEADER_BYTES = 3;
  private static final int MAX_CHANGES = 3;
  private static final List<MethodDescriptor<?, ?>> METHODS =
      List.copyOf(GrpcSeeds.byMethod().keySet());
  private static final ListMultimap<MethodDescriptor<?, ?>, Message> SEEDS =
      ArrayListMultimap.create();

  private static FuzzedNode node;

  private GrpcFuzzer() {}

  public static void fuzzerInitialize() throws Exception {
    node = new FuzzedNode();
    for (var seeds : GrpcSeeds.byMethod().entrySet()) {
      for (var text : seeds.getValue()) {
        var request = prototype(seeds.getKey()).newBuilderForType();
        TextFormat.merge(text, request);
        SEEDS.put(seeds.getKey(), request.build());
        var bytes = request.build().toByteArray();
        for (var role : Role.values()) {
          for (var changes = 0; changes <= 1; changes++) {
            Workspace.addSeed(bytes, role.selector(), METHODS.indexOf(seeds.getKey()), changes);
          }
        }
      }
    }
  }

  public static void fuzzerTearDown() {
    node.printSummary();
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
    var changesFixture =
        role == Role.ADMIN
            && method == AuthGrpc.getChangePolicyMethod()
            && new String(request, ISO_8859_1).contains(Role.RESERVED_PREFIX);
    if (!changesFixture) check(role, method, message != null, send(role, method, request));
  }

  /** Returns the parsed request, or null if the bytes are not a valid message. */
  private static @Nullable Message parse(MethodDescriptor<?, ?> method, byte[] request) {
    try {
      return prototype(method).getParserForType().parseFrom(request);
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }

  private static Message prototype(MethodDescriptor<?, ?> method) {
    var marshaller = (MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller();
    return (Message) requireNonNull(marshaller.getMessagePrototype());
  }

  private static <T> Response<T> send(Role role, MethodDescriptor<?, T> method, byte[] request) {
    var raw = method.toBuilder(new RawMarshaller(), method.getResponseMarshaller()).build();
    var options = CallOptions.DEFAULT.withDeadlineAfter(FuzzedNode.TIMEOUT);
    var response = new Response<T>();
    var requests =
        ClientCalls.asyncBidiStreamingCall(node.channel(role).newCall(raw, options), response);
    requests.onNext(new ByteArrayInputStream(request));
    requests.onCompleted();
    return response;
  }

  private static void check(
      Role role, MethodDescriptor<?, ?> method, boolean parsable, Response<?> response) {
    var status = response.status.join();
    var received = Bytes.concat(response.received.toArray(byte[][]::new));
    node.check(role, parsable ? status.getCode().name() : "unparsable", received);
    // gRPC itself answers an unparsable request with INTERNAL or UNKNOWN.
    var crashed = List.of(Status.Code.INTERNAL, Status.Code.UNKNOWN).contains(status.getCode());
    if (response.internalError || (parsable && crashed)) {
      throw new AssertionError(method.getFullMethodName() + " had an internal error: " + status);
    }
    if (status.isOk() && !mayCall(role, method)) {
      throw new AssertionError(method.getFullMethodName() + " succeeded for " + role);
    }
  }

  private static boolean mayCall(Role role, MethodDescriptor<?, ?> method) {
    return switch (role) {
      case ANONYMOUS -> false;
      case RESTRICTED ->
          KvGrpc.SERVICE_NAME.equals(method.getServiceName())
              || method == AuthGrpc.getWhoAmIMethod();
      case ADMIN -> true;
    };
  }

  /** Collects the result of a call. The other fields may be read once the status is complete. */
  private static final class Response<T> implements StreamObserver<T> {
    final CompletableFuture<Status> status = new CompletableFuture<>();
    final List<byte[]> received = new ArrayList<>();
    boolean internalError;

    @Override
    public void onNext(T message) {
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
      var trailers = Status.trailersFromThrowable(failure);
      var error = trailers == null ? null : trailers.get(GrpcErrorMapper.TRAILER);
      if (error != null) {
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
