package io.quorate.server.ratis;

import static io.quorate.server.security.SecurityLog.await;
import static io.quorate.server.security.TlsNodeFiles.EXPIRY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.TestPorts;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.TlsMode;
import io.quorate.server.security.PeerVerifier;
import io.quorate.server.security.SecurityLog;
import io.quorate.server.security.TlsNodeFiles;
import io.quorate.server.security.TransportSecurity;
import io.quorate.tls.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.TlsChannelCredentials;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests TLS and node certificates on the Raft port. */
@Tag("integration")
class RaftTlsTest {
  private static final List<PeerVerifier.Member> MEMBERS =
      List.of(
          new PeerVerifier.Member("id2", "n2", "127.0.0.1:2"),
          new PeerVerifier.Member("id3", "n3", "127.0.0.1:3"));

  private final CertificateAuthority ca = TlsNodeFiles.newCa();
  private final CloseableStack resources = new CloseableStack();
  private final SecurityLog log = resources.add(new SecurityLog());
  private final List<PeerVerifier.Refusal> refusals = new CopyOnWriteArrayList<>();
  @TempDir private Path directory;
  private TlsNodeFiles n1;
  private TlsNodeFiles n2;
  private int port;

  @BeforeEach
  void issueCertificates() throws IOException {
    n1 = new TlsNodeFiles(directory, "n1", ca);
    n2 = new TlsNodeFiles(directory, "n2", ca);
    port = TestPorts.next();
  }

  @AfterEach
  void close() {
    resources.close();
  }

  @ParameterizedTest
  @EnumSource
  void eachModeAcceptsItsProtocolsAndExplainsAMismatch(TlsMode mode) throws IOException {
    start(mode);
    for (TlsMode dialerMode : List.of(TlsMode.ALLOW, TlsMode.PREFER)) {
      TransportSecurity dialer = n2.security(dialerMode);
      ManagedChannel channel = dial(dialer);
      if (dialerMode.dialsTls() ? mode.acceptsTls() : mode.acceptsPlaintext()) {
        assertTrue(isAccepted(channel, "id2"));
      } else {
        await()
            .until(
                () -> !isAccepted(channel, "id2") && dialer.dialFailures().describe().isPresent());
        log.awaitMessage("refused a connection to the Raft port from 127.0.0.1:");
      }
    }
  }

  @Test
  void aCertificateIsValidOnlyForItsOwnMemberAndForUnknownIds() throws IOException {
    start(TlsMode.REQUIRE);
    ManagedChannel channel = dial(n2.security(TlsMode.REQUIRE));
    assertTrue(isAccepted(channel, "not-known-yet"));
    assertEquals(Status.Code.PERMISSION_DENIED, vote(channel, "id3").getCode());
    log.awaitMessage("it refused this node: the certificate of n2 is not valid for node n3");
    assertEquals(1, refusals.size());
  }

  @Test
  void refusesClientCertificatesAndConnectionsWithoutACertificate() throws IOException {
    start(TlsMode.REQUIRE);
    var tls = TlsChannelCredentials.newBuilder().trustManager(ca.anchors().trustManager());
    assertFalse(isAccepted(connect(tls), "id2"));
    log.awaitMessage("it presented no certificate");
    tls.keyManager(ca.issueClient("n2", EXPIRY).keyManager());
    assertEquals(Status.Code.PERMISSION_DENIED, vote(connect(tls), "id2").getCode());
  }

  @Test
  void refusesAMirrorCertificateForEveryCall() throws IOException {
    start(TlsMode.REQUIRE);
    n2.write(ca.issueMirror("n2", TlsNodeFiles.LOOPBACK, EXPIRY), ca.anchors());
    ManagedChannel channel = dial(n2.security(TlsMode.REQUIRE));
    for (var method : RaftServerProtocolServiceGrpc.getServiceDescriptor().getMethods()) {
      Status status = callWithoutRequest(channel, method);
      assertEquals(Status.Code.PERMISSION_DENIED, status.getCode(), method.toString());
      assertTrue(status.toString().contains("is a mirror certificate"), status.toString());
    }
  }

  private static <Q, R> Status callWithoutRequest(
      ManagedChannel channel, MethodDescriptor<Q, R> method) {
    var closed = new CompletableFuture<Status>();
    ClientCall<Q, R> call =
        channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(30, TimeUnit.SECONDS));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            closed.complete(status);
          }
        },
        new Metadata());
    call.halfClose();
    return closed.join();
  }

  @Test
  void aLongLivedChannelFollowsAChangeOfTheCa() throws IOException {
    TransportSecurity server = start(TlsMode.REQUIRE);
    TransportSecurity dialer = n2.security(TlsMode.REQUIRE);
    ManagedChannel channel = dial(dialer);
    assertTrue(isAccepted(channel, "id2"));
    CertificateAuthority second = TlsNodeFiles.newCa();
    n1.renew(second);
    server.poll();
    await().until(() -> !isAccepted(channel, "id2"));
    assertFalse(isAccepted(channel, "id2"));
    n2.renew(second);
    dialer.poll();
    await().until(() -> isAccepted(channel, "id2"));
  }

  private TransportSecurity start(TlsMode mode) throws IOException {
    TransportSecurity security = n1.security(mode);
    var settings =
        WarmupGroup.settings(
            directory.resolve("raft"), port, Duration.ofMillis(300), Duration.ofMillis(75));
    var verifier = new PeerVerifier(security, () -> MEMBERS, refusals::add);
    resources.add(new RaftServerHost("id1", settings, verifier)).start();
    return security;
  }

  private ManagedChannel dial(TransportSecurity security) {
    ManagedChannel channel = new RatisTls(security).channelTo("127.0.0.1:" + port).build();
    resources.add(channel::shutdownNow);
    return channel;
  }

  private ManagedChannel connect(TlsChannelCredentials.Builder tls) {
    ManagedChannel channel = Grpc.newChannelBuilder("127.0.0.1:" + port, tls.build()).build();
    resources.add(channel::shutdownNow);
    return channel;
  }

  /** Returns whether a request passes authentication, and fails only for lack of a group. */
  private static boolean isAccepted(ManagedChannel channel, String requestor) {
    return "the group is not open on this peer, or is isolated"
        .equals(vote(channel, requestor).getDescription());
  }

  private static Status vote(ManagedChannel channel, String requestor) {
    channel.resetConnectBackoff();
    ByteString group = RaftGroupId.valueOf(UUID.randomUUID()).toByteString();
    var header =
        RaftRpcRequestProto.newBuilder()
            .setRequestorId(ByteString.copyFromUtf8(requestor))
            .setReplyId(ByteString.copyFromUtf8("id1"))
            .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(group));
    var request = RequestVoteRequestProto.newBuilder().setServerRequest(header).build();
    var stub =
        RaftServerProtocolServiceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(30, TimeUnit.SECONDS);
    return assertThrows(StatusRuntimeException.class, () -> stub.requestVote(request)).getStatus();
  }
}
