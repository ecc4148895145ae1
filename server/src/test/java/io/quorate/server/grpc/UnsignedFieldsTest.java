package io.quorate.server.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import io.grpc.BindableService;
import io.grpc.CallOptions;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.Request;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Checks that no service receives an unsigned number that is negative in Java. */
class UnsignedFieldsTest {
  @Test
  void everyUnsignedFieldOfEveryRequestIsChecked() {
    try (var server = new TestGrpcServer()) {
      int calls = 0;
      // These services implement no method, so a call that reaches one fails with UNIMPLEMENTED.
      for (BindableService service :
          List.<BindableService>of(
              new LockGrpc.LockImplBase() {},
              new AuthGrpc.AuthImplBase() {},
              new ClusterGrpc.ClusterImplBase() {})) {
        server.grpcServer.add(service);
        for (var method : service.bindService().getServiceDescriptor().getMethods()) {
          calls += check(server, method);
        }
      }
      calls += check(server, KvGrpc.getWriteMethod()) + check(server, KvGrpc.getReadMethod());
      assertTrue(calls > 200, "only " + calls + " calls");
    }
  }

  @Test
  void aStreamRejectsOnlyTheRequestThatIsOutOfRange() {
    try (var server = new TestGrpcServer()) {
      Request.Builder invalid = TestGrpcServer.write(1).toBuilder();
      invalid.getWriteBuilder().setTimeoutMs(Integer.MIN_VALUE);
      var client = server.stream().receiveAll();
      client.send(invalid.build(), TestGrpcServer.read(-1));
      for (var reply : client.awaitReplies(2)) {
        assertEquals(
            reply.getId() == 1 ? "timeout_ms must be from 0 to 2147483647; found 2147483648" : "",
            reply.getError().getMessage());
      }
    }
  }

  private static int check(TestGrpcServer server, io.grpc.MethodDescriptor<?, ?> method) {
    Descriptor type =
        ((ProtoMethodDescriptorSupplier) Objects.requireNonNull(method.getSchemaDescriptor()))
            .getMethodDescriptor()
            .getInputType();
    var marshaller = ProtoUtils.<Message>marshaller(DynamicMessage.getDefaultInstance(type));
    var dynamic = method.toBuilder(marshaller, RequestDecoder.ENCODED).build();
    Map<Message, String> requests = extremes(type, new HashSet<>());
    requests.forEach((request, message) -> {
      var failure =
          assertThrows(
              StatusRuntimeException.class,
              () ->
                  ClientCalls.blockingUnaryCall(
                      server.channel, dynamic, CallOptions.DEFAULT, request));
      Error error = GrpcErrorMapper.fromStatus(failure).error();
      assertEquals(message, error.getMessage(), method.getFullMethodName());
      assertEquals(ErrorCode.INVALID_ARGUMENT, error.getCode());
      assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
    });
    return requests.size();
  }

  /** Returns requests that each have one unsigned field out of range, with the expected errors. */
  private static Map<Message, String> extremes(Descriptor type, Set<Descriptor> visited) {
    Map<Message, String> requests = new LinkedHashMap<>();
    for (FieldDescriptor field :
        visited.add(type) ? type.getFields() : List.<FieldDescriptor>of()) {
      String start = field.getName() + " must be from 0 to ";
      if (field.getType() == FieldDescriptor.Type.MESSAGE) {
        extremes(field.getMessageType(), visited)
            .forEach((nested, message) -> requests.put(with(field, nested), message));
      } else if (field.getType() == FieldDescriptor.Type.UINT32) {
        requests.put(with(field, Integer.MIN_VALUE), start + "2147483647; found 2147483648");
        requests.put(with(field, -1), start + "2147483647; found 4294967295");
      } else if (field.getType() == FieldDescriptor.Type.UINT64 && !field.isPacked()) {
        requests.put(
            with(field, Long.MIN_VALUE), start + Long.MAX_VALUE + "; found 9223372036854775808");
        requests.put(with(field, -1L), start + Long.MAX_VALUE + "; found 18446744073709551615");
      }
    }
    return requests;
  }

  private static Message with(FieldDescriptor field, Object value) {
    return DynamicMessage.newBuilder(field.getContainingType())
        .setField(field, field.isRepeated() ? List.of(value) : value)
        .build();
  }
}
