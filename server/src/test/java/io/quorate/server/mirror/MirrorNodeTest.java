package io.quorate.server.mirror;

import static io.quorate.proto.v1.Consistency.AT_LEAST;
import static io.quorate.proto.v1.Consistency.BOUNDED;
import static io.quorate.proto.v1.Consistency.EVENTUAL;
import static io.quorate.proto.v1.Consistency.LEASE;
import static io.quorate.proto.v1.Consistency.LINEARIZABLE;
import static io.quorate.server.mirror.TestNode.at;
import static io.quorate.server.mirror.TestNode.failure;
import static io.quorate.server.mirror.TestNode.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Iterators;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.MetadataUtils;
import io.quorate.command.Entry;
import io.quorate.proto.internal.v1.DelegatedCaller;
import io.quorate.proto.internal.v1.LogEntry;
import io.quorate.proto.internal.v1.ShippedEntry;
import io.quorate.proto.internal.v1.TailEnd;
import io.quorate.proto.internal.v1.TailResponse;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.OpenSnapshotRequest;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.GroupIdCodec;
import io.quorate.server.api.StartupException;
import io.quorate.server.backup.BackupJob;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.peer.BackupSnapshotDownloader;
import io.quorate.server.peer.SnapshotRequester.Kind;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.security.TlsNodeFiles;
import io.quorate.store.DurableFiles;
import io.quorate.store.StateDirectory;
import io.quorate.tls.CertificateAuthority;
import io.quorate.tls.CertifiedKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests real mirrors of a single-node cluster in this JVM. */
@Timeout(120)
class MirrorNodeTest {
  private static final CertificateAuthority CA = TlsNodeFiles.newCa();

  private final CloseableStack resources = new CloseableStack();
  @TempDir private Path directory;

  @AfterEach
  void close() {
    resources.close();
  }

  private TestNode node(String name) throws IOException {
    return resources.add(new TestNode(directory, name, CA));
  }

  private TestNode member(String name) throws IOException {
    TestNode node = node(name);
    return node.set("members", name + "=" + node.address());
  }

  private TestNode root() throws Exception {
    TestNode root = member("root").start().awaitReady();
    root.put("key", "first");
    return root;
  }

  private TestNode mirror(String name, TestNode... upstreams) throws Exception {
    return node(name).follow(upstreams).start().awaitReady();
  }

  /** Restarts a mirror so that it follows an upstream that sends the given messages. */
  private ScriptedUpstream script(
      TestNode mirror,
      Function<MirrorStatus, TailResponse.Builder> message,
      String... laterUpstreams)
      throws Exception {
    var upstream = resources.add(new ScriptedUpstream(message.andThen(List::of)));
    mirror.close();
    String upstreams = String.join(",", Lists.asList(upstream.start(), laterUpstreams));
    mirror.set("mirror.upstreams", upstreams).set("mirror.fallback", false).start();
    return upstream;
  }

  /** Waits until the cluster's status lists a mirror with the given state and reason. */
  private static void awaitListed(TestNode member, String state, String reason) {
    soon()
        .until(
            () -> member.clusterStatus().getMirrorsList(),
            mirrors ->
                mirrors.stream()
                    .anyMatch(
                        it -> it.getState().equals(state) && it.getReason().contains(reason)));
  }

  private static void assertContains(String expected, @Nullable String actual) {
    assertTrue(actual != null && actual.contains(expected), actual);
  }

  @Test
  void theLeafOfAChainServesEveryConsistencyLevelAndRejectsChanges() throws Exception {
    TestNode root = root();
    TestNode leaf = mirror("leaf", mirror("middle", root));
    for (int i = 0; i < 20; i++) {
      root.put("key", "v" + i);
      assertEquals("v" + i, leaf.get("key", i % 2 == 0 ? LINEARIZABLE : LEASE));
    }
    root.put("key", "last");
    var token = root.read("key", at(LINEARIZABLE)).getHeader().getToken();
    ReadReply reply = leaf.read("key", at(AT_LEAST).setToken(token));
    assertEquals("last", reply.getGet().getKv().getValue().toStringUtf8());
    assertEquals("mirror", reply.getHeader().getRole());
    assertEquals(
        "bounded", leaf.read("key", at(BOUNDED).setMaxStalenessMs(10_000)).getHeader().getMethod());
    assertTrue(leaf.read("key", at(EVENTUAL)).getHeader().getStalenessMs() >= 0);

    var rejected = failure(() -> leaf.put("key", "no"));
    assertEquals(ErrorCode.NOT_LEADER, rejected.getCode());
    assertEquals(root.address(), rejected.getLeader());
    var admin = ClusterGrpc.newBlockingStub(leaf.channel());
    assertContains(
        "leaf is a mirror",
        failure(() -> admin.stepDown(StepDownRequest.getDefaultInstance())).getMessage());

    assertContains("200 ", leaf.http("/readyz"));
    assertContains("200 ", leaf.http("/kv/get/key"));
    assertContains("read-only mirror", leaf.http("/writable"));
    assertContains("\"upstream\":\"middle\"", leaf.http("/status").replace(" ", ""));
    assertContains("\"replica\"", leaf.http("/replication/status"));
    assertContains("quorate_mirror_staleness_seconds{", leaf.http("/metrics"));
    soon().until(leaf::clusterStatus, it -> it.getWritable() && it.getMirrorsCount() == 2);
    try (var backups = new BackupSnapshotDownloader(Dialer.plaintext())) {
      var snapshot = backups.open(leaf.address(), leaf.clusterStatus().getGroupId());
      assertTrue(snapshot.position().index() >= token.getIndex());
    }
  }

  @Test
  void aWatchMovesBetweenAMemberAndAMirrorAndEndsWhenTheMirrorIsCutOff() throws Exception {
    TestNode root = root();
    TestNode mirror = mirror("mirror", root);
    var request = WatchRequest.newBuilder().setPrefix(ByteString.EMPTY);
    Iterator<WatchResponse> onRoot =
        WatchGrpc.newBlockingStub(root.channel()).watch(request.build());
    request.setCursor(onRoot.next().getCursor());
    root.put("key", "second");

    Iterator<WatchResponse> onMirror =
        WatchGrpc.newBlockingStub(mirror.channel()).watch(request.build());
    assertEquals("mirror", onMirror.next().getNode());
    assertEquals(nextEvents(onRoot), nextEvents(onMirror));

    root.node().close();
    assertContains("stopping", TestNode.failure(() -> nextEvents(onRoot)).getMessage());
    assertContains(
        "cannot confirm its state", TestNode.failure(() -> nextEvents(onMirror)).getMessage());
  }

  private static List<WatchEvent> nextEvents(Iterator<WatchResponse> responses) {
    return Iterators.find(responses, response -> response.getEventsCount() > 0).getEventsList();
  }

  @Test
  void withTheRootDownALeafReportsItsStalenessAndRefusesFreshReads() throws Exception {
    TestNode root = root();
    TestNode middle = mirror("middle", root);
    TestNode leaf =
        node("leaf").follow(middle).set("replication.max_lag", "1s").start().awaitReady();
    root.close();
    long stopped = System.nanoTime();

    soon().until(() -> leaf.node().notReadyReason().isPresent());
    long downMs = (System.nanoTime() - stopped) / 1_000_000;
    assertTrue(leaf.mirror().getStalenessMs() >= downMs);
    assertTrue(leaf.read("key", at(EVENTUAL)).getHeader().getStalenessMs() >= downMs);
    assertEquals(
        ErrorCode.STALENESS_NOT_MET,
        failure(() -> leaf.read("key", at(BOUNDED).setMaxStalenessMs(500).setTimeoutMs(200)))
            .getCode());
    assertEquals(
        Outcome.NOT_APPLIED,
        failure(() -> leaf.read("key", at(LINEARIZABLE).setTimeoutMs(200))).getOutcome());
    ClusterStatus view = leaf.clusterStatus();
    assertFalse(view.getWritable());
    assertContains("has no path to a member", view.getReason());
    assertEquals("leaf", view.getMirrors(0).getName());

    leaf.close();
    leaf.start();
    assertEquals("first", leaf.get("key", EVENTUAL));
    assertTrue(leaf.mirror().getStalenessMs() >= downMs, "the staleness should survive a restart");
  }

  @Test
  void aLeafFallsBackToTheRootAndReturnsToItsUpstream() throws Exception {
    TestNode root = root();
    TestNode middle = mirror("middle", root);
    TestNode leaf = mirror("leaf", middle);
    middle.close();
    root.put("key", "second");
    assertEquals("second", leaf.get("key", LINEARIZABLE));
    leaf.awaitUpstream("root");

    middle.start();
    leaf.awaitUpstream("middle");
    assertEquals(1, leaf.mirror().getFullSyncs());
    assertEquals(0, middle.mirror().getFullSyncs());
  }

  @Test
  void aMirrorLeavesAnUpstreamThatIsAliveButCutOff() throws Exception {
    TestNode root = root();
    TestNode middle = mirror("middle", root);
    TestNode leaf = mirror("leaf", middle);
    middle.close();
    leaf.close();
    middle.follow(node("absent")).set("mirror.fallback", false).start();
    leaf.start().awaitUpstream("middle");
    leaf.awaitUpstream("root");
  }

  @Test
  void aMirrorLeavesASilentUpstream() throws Exception {
    TestNode root = root();
    TestNode mirror = mirror("mirror", root);
    var silent = resources.add(new ScriptedUpstream(_ -> List.of()));
    mirror.close();
    mirror.set("mirror.upstreams", silent.start() + "," + root.address()).start();
    mirror.awaitUpstream("root");
  }

  @Test
  void aCrashedMirrorReplaysItsLogWithoutAnUpstream() throws Exception {
    TestNode root = root();
    TestNode mirror = mirror("mirror", root);
    mirror.close();
    Path state = mirror.config().dataDir().resolve("mirror").resolve("state");
    new StateDirectory(state).copyTo(directory.resolve("flushed"));
    mirror.start();
    root.put("key", "unflushed");
    assertEquals("unflushed", mirror.get("key", LINEARIZABLE));
    mirror.close();
    root.close();
    DurableFiles.deleteTree(state);
    Files.move(directory.resolve("flushed"), state);

    assertEquals("unflushed", mirror.start().get("key", EVENTUAL));
  }

  @Test
  void purgedEntriesComeFromAnotherUpstreamOrElseFromAFullSync() throws Exception {
    TestNode root = root();
    TestNode middle =
        node("middle").follow(root).set("mirror.log_retention_bytes", "1MiB").start().awaitReady();
    TestNode single = mirror("single", middle);
    TestNode dual = mirror("dual", middle, root);
    single.close();
    dual.close();
    for (int i = 0; i < 8; i++) {
      root.put("key", Integer.toString(i).repeat(300_000));
      assertEquals(300_000, middle.get("key", LINEARIZABLE).length());
    }
    root.put("key", "last");

    assertEquals("last", dual.start().awaitReady().get("key", LINEARIZABLE));
    assertEquals(0, dual.mirror().getFullSyncs());
    single.start();
    soon()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> single.get("key", EVENTUAL).equals("last"));
    soon().until(() -> single.mirror().getFullSyncs() == 1);
  }

  @Test
  void mirrorsThatNameEachOtherReportTheLoop() throws Exception {
    TestNode root = root();
    TestNode a = mirror("a", root);
    TestNode b = mirror("b", a);
    a.close();
    b.close();
    a.follow(b).set("mirror.fallback", false).start();
    b.set("mirror.fallback", false).start();
    soon().until(() -> (a.mirror().getReason() + b.mirror().getReason()).contains("form a loop"));
    assertEquals("first", a.get("key", EVENTUAL));
    assertTrue(a.node().notReadyReason().isPresent());

    a.close();
    a.follow(b, root).start();
    root.put("key", "second");
    b.awaitReady();
    assertEquals("second", b.get("key", LINEARIZABLE));
  }

  @Test
  void aMirrorKeepsItsDataWhenItsUpstreamBelongsToAnotherCluster() throws Exception {
    TestNode mirror = mirror("mirror", root());
    TestNode other = member("other").start().awaitReady();
    mirror.close();
    mirror.follow(other).set("mirror.fallback", false).start();
    mirror.awaitState("disconnected", "the upstream belongs to the cluster with ID");
    assertEquals("first", mirror.get("key", EVENTUAL));
  }

  @Test
  void anEntryOfANewerVersionStopsFollowingButNotServing() throws Exception {
    TestNode root = root();
    TestNode mirror = mirror("mirror", root);
    ByteString data = LogEntry.newBuilder().setVersion(Entry.VERSION + 1).build().toByteString();
    var _ =
        script(
            mirror,
            position ->
                TailResponse.newBuilder()
                    .setBatch(
                        ScriptedUpstream.batchAfter(position)
                            .addEntries(
                                ShippedEntry.newBuilder()
                                    .setTerm(position.getTerm())
                                    .setData(data))),
            root.address());
    mirror.awaitState("halted", "upgrade this node");
    awaitListed(root, "halted", "upgrade this node");
    assertEquals("first", mirror.get("key", EVENTUAL));

    mirror.close();
    root.put("key", "second");
    assertEquals("second", mirror.follow(root).start().get("key", LINEARIZABLE));
  }

  @Test
  void aPromotionIsRefusedIfAnyUpstreamKnowsALeader() throws Exception {
    TestNode root = root();
    TestNode mirror = mirror("mirror", root);
    soon().until(mirror::clusterStatus, ClusterStatus::getWritable);
    var leaderless = resources.add(new ScriptedUpstream(_ -> List.of()));
    mirror.close();
    mirror.set("mirror.upstreams", leaderless.start() + "," + root.address()).start();
    var admin = ClusterGrpc.newBlockingStub(mirror.channel());
    var request = PromoteMirrorRequest.newBuilder().setAcceptLoss(true).build();
    assertContains("still has a leader", failure(() -> admin.promoteMirror(request)).getMessage());
  }

  @Test
  void aDivergedMirrorServesNothingAndSyncsOnlyFromAnUpstreamWithALeader() throws Exception {
    TestNode root = root();
    TestNode mirror = mirror("mirror", root);
    ScriptedUpstream cutOff =
        script(
            mirror,
            position ->
                TailResponse.newBuilder()
                    .setBatch(ScriptedUpstream.batchAfter(position).setDigest("00")));
    mirror.awaitState("diverged", "so this mirror keeps its data");
    assertEquals(0, cutOff.snapshotRequests.get());

    mirror.close();
    mirror.follow(node("absent")).start();
    assertContains("serves no reads", failure(() -> mirror.get("key", EVENTUAL)).getMessage());

    mirror.close();
    assertEquals("first", mirror.follow(root).start().awaitReady().get("key", LINEARIZABLE));
    assertEquals(1, mirror.mirror().getFullSyncs());
  }

  @Test
  void aDivergedMirrorSyncsFromItsSecondUpstreamIfTheFirstIsCutOff() throws Exception {
    TestNode root = root();
    TestNode mirror = mirror("mirror", root);

    var _ =
        script(
            mirror,
            position ->
                TailResponse.newBuilder()
                    .setBatch(ScriptedUpstream.batchAfter(position).setDigest("00")),
            root.address());

    assertEquals("first", mirror.awaitReady().get("key", LINEARIZABLE));
    assertEquals(1, mirror.mirror().getFullSyncs());
  }

  @Test
  void aMirrorDoesNotLeaveItsUpstreamForAWitnessOrAMemberWithAFullDisk() throws Exception {
    TestNode root = root();
    TestNode mirror = mirror("mirror", root);
    var refusal = TailEnd.newBuilder().setReason(TailEnd.Reason.UNAVAILABLE);
    ScriptedUpstream preferred =
        script(mirror, _ -> TailResponse.newBuilder().setEnd(refusal), root.address());
    mirror.awaitUpstream("root");

    for (var node :
        List.of(
            NodeStatus.newBuilder().setRole("witness").setState("running"),
            NodeStatus.newBuilder().setRole("follower").setState("disk_full"))) {
      preferred.status =
          root.clusterStatus().toBuilder().setReportedBy("n2").addNodes(node.setId("n2")).build();
      int probes = preferred.statusRequests.get();
      soon().until(() -> preferred.statusRequests.get() >= probes + 2);
      assertEquals(1, preferred.streams.get(), node::toString);
    }
  }

  @Test
  void aFullDiskStopsFollowingButNotServing() throws Exception {
    TestNode root = root();
    TestNode mirror = mirror("mirror", root);
    mirror.close();
    root.put("key", "second");
    mirror.set("disk.min_free_bytes", "1024TiB").start().awaitState("disk_full", "add space");
    awaitListed(root, "disk_full", "add space");
    assertEquals("first", mirror.get("key", EVENTUAL));
  }

  @Test
  void membersAndMirrorsRefuseEachOthersDirectories() throws Exception {
    TestNode root = root();
    TestNode mirror = mirror("mirror", root);
    mirror.close();
    root.close();
    mirror.set("mirror.upstreams", "");
    assertContains(
        "belongs to a mirror", assertThrows(StartupException.class, mirror::start).getMessage());
    root.set("members", "").follow(mirror);
    assertContains(
        "belongs to a member", assertThrows(StartupException.class, root::start).getMessage());
  }

  @Test
  void aTlsMirrorRejectsClientsUntilItKnowsThePolicyAndThenEnforcesIt() throws Exception {
    TestNode root = member("root").requireTls();
    TestNode middle = tlsMirror("middle", root);
    TestNode leaf = tlsMirror("leaf", middle);
    ReadRequest read = TestNode.request("key", at(LINEARIZABLE));
    var unknown =
        failure(() -> connect(leaf, CA.issueClient("admin", TlsNodeFiles.EXPIRY)).read(read));
    assertEquals(ErrorCode.UNAVAILABLE, unknown.getCode(), unknown::toString);

    root.start();
    leaf.awaitReady();
    assertEquals(
        "leaf",
        connect(leaf, CA.issueClient("admin", TlsNodeFiles.EXPIRY))
            .read(read)
            .getHeader()
            .getNode());
    assertUnauthenticated(connect(leaf, CA.issueClient("eve", TlsNodeFiles.EXPIRY)));
    assertUnauthenticated(connect(leaf, mirrorCertificate("middle")));

    middle.close();
    root.close();
    leaf.close();
    leaf.start();
    assertUnauthenticated(connect(leaf, CA.issueClient("eve", TlsNodeFiles.EXPIRY)));
    var own = connect(leaf, mirrorCertificate("leaf"));
    assertEquals("leaf", own.read(TestNode.request("key", at(EVENTUAL))).getHeader().getNode());
  }

  @Test
  void aFileBasedReplicaEnforcesAccessControlEvenWithoutTls() throws Exception {
    TestNode root = member("root").requireTls().start().awaitReady();
    var admin = connect(root, CA.issueClient("admin", TlsNodeFiles.EXPIRY));
    var put = WriteRequest.newBuilder();
    put.getOperationBuilder().getPutBuilder().setKey(ByteString.copyFromUtf8("key"));
    ConsistencyToken token = admin.write(put.build()).getToken();
    String group = GroupIdCodec.text(token.getGroup());
    String repository = directory.resolve("repository").toString();
    try (var source = new BackupSnapshotDownloader(Dialer.of(root.node().security()))) {
      var _ =
          new BackupJob(BackupStore.open(repository, null, ProgressListener.NONE), source)
              .run(
                  new BackupJob.Source(
                      root.config().cluster(), group, "root", root.address(), token.getIndex()));
    }
    TestNode replica = node("replica").set("mirror.repository", repository).start().awaitReady();
    replica.close();
    replica.start().awaitReady();

    var kv = KvGrpc.newBlockingStub(replica.channel());
    assertUnauthenticated(kv);
    var asNode = new Metadata();
    asNode.put(
        Metadata.Key.of("quorate-caller-bin", Metadata.BINARY_BYTE_MARSHALLER),
        DelegatedCaller.newBuilder().setNode("root").build().toByteArray());
    assertUnauthenticated(kv.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(asNode)));
    var open = OpenSnapshotRequest.newBuilder().setGroupId(group).setReaderId("a").build();
    for (Kind kind : Kind.values()) {
      var snapshots =
          SnapshotsGrpc.newBlockingStub(replica.channel()).withInterceptors(kind.interceptor());
      assertEquals(ErrorCode.UNAUTHENTICATED, failure(() -> snapshots.open(open)).getCode());
    }
  }

  private static void assertUnauthenticated(KvGrpc.KvBlockingStub kv) {
    var error = failure(() -> kv.read(TestNode.request("key", at(EVENTUAL))));
    assertEquals(ErrorCode.UNAUTHENTICATED, error.getCode(), error::toString);
  }

  private static CertifiedKey mirrorCertificate(String name) {
    return CA.issueMirror(name, TlsNodeFiles.LOOPBACK, TlsNodeFiles.EXPIRY);
  }

  private TestNode tlsMirror(String name, TestNode upstream) throws Exception {
    TestNode mirror = node(name).follow(upstream).requireTls().set("auth.required", false);
    mirror.files.write(mirrorCertificate(name), CA.anchors());
    return mirror.start();
  }

  private KvGrpc.KvBlockingStub connect(TestNode node, CertifiedKey certificate) throws Exception {
    var tls =
        TlsChannelCredentials.newBuilder()
            .trustManager(CA.anchors().trustManager())
            .keyManager(certificate.keyManager());
    ManagedChannel channel = Grpc.newChannelBuilder(node.address(), tls.build()).build();
    resources.add(channel::shutdownNow);
    return KvGrpc.newBlockingStub(channel);
  }
}
