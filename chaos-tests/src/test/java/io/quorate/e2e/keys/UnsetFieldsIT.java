package io.quorate.e2e.keys;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.ChangePolicyRequest;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.PromoteReplicaRequest;
import io.quorate.proto.v1.RemoveNodeRequest;
import io.quorate.proto.v1.RestoreClusterRequest;
import io.quorate.proto.v1.SetAutoFailoverRequest;
import io.quorate.proto.v1.SetReplicationModeRequest;
import io.quorate.proto.v1.StageBackupRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.rpc.GrpcErrorMapper;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends incomplete requests to a node with generated gRPC stubs, which validate nothing. */
@Timeout(60)
class UnsetFieldsIT {
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(Cluster.named("unset-fields").inProcess().nodes(1).primary("semi-sync"));

  private final ManagedChannel channel = SHARED.get().node(1).direct().channel();
  private long revision;

  @BeforeEach
  void writeData() {
    try {
      write("create_collection { collection { name: 'c' } }");
    } catch (StatusRuntimeException e) {
      assertEquals(Status.Code.ALREADY_EXISTS, e.getStatus().getCode());
    }
    write("put_documents { collection: 'c' documents { id: 'd' } }");
    revision = write("put { key: 'k' value: 'v' }").getRevision();
  }

  @Test
  void noEmptyOperationChangesData() {
    for (var kind : Operation.getDescriptor().getOneofs().getFirst().getFields()) {
      try {
        write(kind.getName() + " {}");
      } catch (StatusRuntimeException e) {
        // The state machine rejects valid operations too, such as the renewal of lease 0.
        if (!GrpcErrorMapper.fromStatus(e).error().hasWrite()) {
          assertEquals(Status.Code.INVALID_ARGUMENT, e.getStatus().getCode(), kind.getName());
        }
      }
      assertUnchanged(kind.getName());
    }
  }

  @Test
  void aDocumentWriteWithoutIdsChangesNothing() {
    write("delete_documents { collection: 'c' }");
    write("update_documents { collection: 'c' unset: 'f' }");
    assertUnchanged("no IDs");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "limit: 5", "start: 'a'", "end: 'z'"})
  void anUnboundedRangeDeleteMustBeExplicit(String fields) {
    String delete = "delete_range { " + fields + " }";
    assertInvalid("unbounded", () -> write(delete));
    assertInvalid("unbounded", () -> write("transaction { then { " + delete + " } }"));
    assertInvalid("unbounded", () -> write("transaction { otherwise { " + delete + " } }"));
    assertEquals(
        1, write("delete_range { unbounded: true " + fields + " }").getDeleteRange().getDeleted());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "put { key: 'k' ? }",
        "delete { key: 'k' ? }",
        "put_documents { collection: 'c' documents { id: 'd' } ? }",
        "update_documents { collection: 'c' ids: 'd' unset: 'f' ? }",
        "delete_documents { collection: 'c' ids: 'd' ? }"
      })
  void anEmptyPreconditionIsRejected(String operation) {
    assertInvalid("absent", () -> write(operation.replace("?", "precondition { version: 0 }")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"backup: 'b'", "term: 1", "index: 1"})
  void aBackupWithoutARepositoryDoesNotStartAResync(String field) {
    var request = parse(field, StageBackupRequest.class);
    assertInvalid("repository", () -> ClusterGrpc.newBlockingStub(channel).stageBackup(request));
  }

  @Test
  void aRestoreWithoutATermDoesNotStartAPromotion() {
    var request = parse("index: 1 accept_loss: true", RestoreClusterRequest.class);
    assertInvalid("term", () -> ClusterGrpc.newBlockingStub(channel).restoreCluster(request));
  }

  @Test
  void aPromotionCannotChangeTheMode() throws Exception {
    var cluster = ClusterGrpc.newBlockingStub(channel);
    var withMode = parse("mode: 'async'", SetReplicationModeRequest.class).toByteString();
    var request = PromoteReplicaRequest.parseFrom(withMode);
    assertInvalid("does not support a field", () -> cluster.promoteReplica(request));
    assertEquals(
        "semi-sync", cluster.status(StatusRequest.getDefaultInstance()).getReplication().getMode());
  }

  @Test
  void emptyAdministrativeChangesAreRejected() {
    var cluster = ClusterGrpc.newBlockingStub(channel);
    var auth = AuthGrpc.newBlockingStub(channel);
    var noNode = parse("force: true", RemoveNodeRequest.class);
    var error = assertThrows(StatusRuntimeException.class, () -> cluster.removeNode(noNode));
    assertEquals(Status.Code.NOT_FOUND, error.getStatus().getCode());
    assertInvalid(
        "mode", () -> cluster.setReplicationMode(SetReplicationModeRequest.getDefaultInstance()));
    assertInvalid(
        "enabled", () -> cluster.setAutoFailover(SetAutoFailoverRequest.getDefaultInstance()));
    assertInvalid("empty", () -> auth.changePolicy(ChangePolicyRequest.getDefaultInstance()));
  }

  private void assertInvalid(String message, Executable call) {
    var error = assertThrows(StatusRuntimeException.class, call);
    assertEquals(Status.Code.INVALID_ARGUMENT, error.getStatus().getCode(), error::toString);
    assertTrue(error.toString().contains(message), error::toString);
    assertUnchanged(message);
  }

  private void assertUnchanged(String label) {
    assertEquals(revision, write("get { key: 'k' }").getObservedRevision(), label);
  }

  private OperationResult write(String operation) {
    return KvGrpc.newBlockingStub(channel)
        .write(parse("operation { " + operation + " }", WriteRequest.class))
        .getResult();
  }

  private static <T extends Message> T parse(String text, Class<T> type) {
    try {
      return TextFormat.parse(text, type);
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(e);
    }
  }
}
