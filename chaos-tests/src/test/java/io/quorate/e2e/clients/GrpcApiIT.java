package io.quorate.e2e.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.TextFormat;
import com.google.rpc.ErrorInfo;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.quorate.chaos.Privileged;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.proto.v1.AcquireLockRequest;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.proto.v1.OpenSnapshotRequest;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.RemoveNodeRequest;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.proto.v1.WriteRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Calls the gRPC API as another language would: with generated stubs and with grpcurl. */
@Timeout(60)
class GrpcApiIT {
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(Cluster.named("grpc-api").inProcess().nodes(3));

  private static final Path GRPCURL = Path.of("target/grpcurl/bin/grpcurl");

  /** Matches grpcurl's arguments (group 1) and its output (group 2) in the guide. */
  private static final Pattern EXAMPLE =
      Pattern.compile("(?ms)^\\$ grpcurl( .*?[^\\\\])\n(.*?)(?=^\\$ |^```)");

  private final Channel channel = SHARED.get().node(1).direct().channel();

  @ParameterizedTest
  @CsvSource({
    "put { key: 'k' precondition { version: 9 } }, FAILED_PRECONDITION",
    "delete { key: 'k' precondition { version: 9 } }, FAILED_PRECONDITION",
    "put { key: 'k' lease_id: 9 }, NOT_FOUND",
    "lease_keep_alive { lease_id: 9 }, NOT_FOUND",
    "transaction { then { put { key: 'k' lease_id: 9 } } }, NOT_FOUND",
    "put_documents { collection: 'none' documents { id: 'd' } }, NOT_FOUND"
  })
  void aRejectedWriteFailsOnEveryNode(String operation, Status.Code status) throws IOException {
    var request = TextFormat.parse("operation { " + operation + " }", WriteRequest.class);
    for (var node : SHARED.get().nodes()) {
      var stub = KvGrpc.newBlockingStub(node.direct().channel());
      assertEquals(Outcome.NOT_APPLIED, failure(status, () -> stub.write(request)).getOutcome());
    }
  }

  @Test
  void aFailedPreconditionReportsTheRevisionAndWhetherItIsARetry() throws IOException {
    var put =
        "operation { put { key: '%s' value: '%s' return_previous: true precondition { absent: true } } }"
            .formatted("é".repeat(2_048), "v".repeat(100_000));
    long revision = write(put).getRevision();
    for (int attempt = 0; attempt < 2; attempt++) {
      var error =
          failure(
              Status.Code.FAILED_PRECONDITION, () -> write(put + " idempotency_key { key: 'i' }"));
      assertEquals(revision, error.getCurrentRevision());
      assertEquals(revision, error.getObservedRevision());
      assertEquals(revision, error.getWrite().getToken().getRevision());
      assertEquals(attempt > 0, error.getWrite().getDuplicate());
    }
  }

  @Test
  void aRetryWhoseResultWasDiscardedHasAnUnknownOutcome() throws IOException {
    long session = write("operation { open_session {} }").getSession().getSessionId();
    var put = "session_id: " + session + " operation { put { key: 's' } } sequence: ";
    write(put + "1");
    write(put + "2 acknowledged: 1");
    Executable retry = () -> write(put + "1");
    assertEquals(Outcome.UNKNOWN, failure(Status.Code.UNKNOWN, retry).getOutcome());
    write("operation { close_session { session_id: " + session + " } }");
    assertEquals(Outcome.UNKNOWN, failure(Status.Code.UNKNOWN, retry).getOutcome());
  }

  @Test
  void aTransactionWithAFalseComparisonSucceeds() throws IOException {
    var result = write("operation { transaction { compares { key: 'k' version: 9 } } }");
    assertTrue(result.hasTransaction());
    assertFalse(result.getTransaction().getSucceeded());
  }

  @Test
  void otherServicesFailInTheSameWay() throws IOException {
    var open = OpenSnapshotRequest.getDefaultInstance();
    failure(Status.Code.INVALID_ARGUMENT, () -> SnapshotsGrpc.newBlockingStub(channel).open(open));
    var scan = TextFormat.parse("scan { collection: 'none' }", ReadRequest.class);
    failure(Status.Code.NOT_FOUND, () -> KvGrpc.newBlockingStub(channel).read(scan));
    var lock = TextFormat.parse("name: 'l' lease_id: 9", AcquireLockRequest.class);
    failure(Status.Code.NOT_FOUND, () -> LockGrpc.newBlockingStub(channel).acquire(lock));
    var node = RemoveNodeRequest.newBuilder().setNode("é".repeat(9_000)).build();
    failure(Status.Code.NOT_FOUND, () -> ClusterGrpc.newBlockingStub(channel).removeNode(node));
  }

  @Test
  void everyPublicFileHasTheSameGoPackage() throws IOException {
    var option = "option go_package = \"quorate.io/proto/quorate/v1;quoratev1\";";
    try (var files = Files.list(Path.of("../proto/src/main/proto/quorate/v1"))) {
      for (var file : files.toList()) {
        assertTrue(Files.readString(file).contains(option), file::toString);
      }
    }
  }

  /** Indentation is ignored, and a line with three dots stands for any text. */
  @Test
  void theCommandsOfTheGuidePrintWhatItShows() throws Exception {
    Privileged.require(
        "the gRPC guide",
        Files.exists(GRPCURL) ? Optional.empty() : Optional.of("grpcurl is not installed"));
    var guide = Files.readString(Path.of("../docs/guides/grpc.md"));
    var examples = EXAMPLE.matcher(guide).results().toList();
    assertEquals(guide.lines().filter(line -> line.startsWith("$ ")).count(), examples.size());
    for (var example : examples) {
      var command = GRPCURL + example.group(1).replace("localhost:7400", channel.authority());
      var process = new ProcessBuilder("bash", "-c", command).redirectErrorStream(true).start();
      var output = new String(process.getInputStream().readAllBytes(), UTF_8);
      var shown = example.group(2);
      var expected =
          shown
              .lines()
              .map(line -> line.equals("...") ? ".*" : Pattern.quote(line.strip()))
              .collect(joining("\\s*", "(?s)", "\\s*"));
      assertTrue(output.matches(expected), command + "\n" + output);
      assertEquals(shown.startsWith("ERROR"), process.waitFor() != 0, command + "\n" + output);
    }
  }

  private OperationResult write(String request) throws IOException {
    var stub = KvGrpc.newBlockingStub(channel);
    return stub.write(TextFormat.parse(request, WriteRequest.class)).getResult();
  }

  /** Checks the status of a call and its standard details, and returns the error among them. */
  private static Error failure(Status.Code expected, Executable call) throws IOException {
    var thrown = assertThrows(StatusRuntimeException.class, call);
    assertEquals(expected, thrown.getStatus().getCode(), thrown::toString);
    var status = requireNonNull(StatusProto.fromThrowable(thrown));
    // Python's grpcio-status rejects details whose message differs from that of the call.
    assertEquals(thrown.getStatus().getDescription(), status.getMessage());
    var info = status.getDetails(0).unpack(ErrorInfo.class);
    var error = status.getDetailsList().getLast().unpack(Error.class);
    assertEquals(error.getCode().name(), info.getReason());
    assertEquals(error.getOutcome().name(), info.getMetadataOrThrow("outcome"));
    return error;
  }
}
