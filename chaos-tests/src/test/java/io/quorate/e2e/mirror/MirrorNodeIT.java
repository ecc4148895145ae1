package io.quorate.e2e.mirror;

import static io.quorate.proto.v1.Consistency.AT_LEAST;
import static io.quorate.proto.v1.Consistency.BOUNDED;
import static io.quorate.proto.v1.Consistency.EVENTUAL;
import static io.quorate.proto.v1.Consistency.LEASE;
import static io.quorate.proto.v1.Consistency.LINEARIZABLE;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Iterators;
import com.google.common.collect.ObjectArrays;
import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.command.Entry;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.harness.os.PortAllocator;
import io.quorate.proto.internal.v1.DelegatedCaller;
import io.quorate.proto.internal.v1.LogEntry;
import io.quorate.proto.internal.v1.ShippedEntry;
import io.quorate.proto.internal.v1.TailEnd;
import io.quorate.proto.internal.v1.TailReadIndexReply;
import io.quorate.proto.internal.v1.TailResponse;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.OpenSnapshotRequest;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.api.GroupIdCodec;
import io.quorate.server.api.StartupException;
import io.quorate.server.backup.BackupJob;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.peer.BackupSnapshotDownloader;
import io.quorate.server.peer.SnapshotRequester.Kind;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.store.DurableFiles;
import io.quorate.store.StateDirectory;
import io.quorate.tls.CertifiedKey;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;

/** Tests real mirrors of a single-node cluster in this JVM. */
@Timeout(120)
class MirrorNodeIT {
  private static final String NO_FALLBACK = "mirror.fallback=false";

  @RegisterExtension final Clusters clusters = new Clusters();
  private final Cluster cluster = clusters.create(singleNode());
  private final ClusterNode root = cluster.node(1);

  private static ClusterBuilder singleNode() {
    return Cluster.named("mirror-node")
        .inProcess()
        .nodes(1)
        .set("membership.bootstrap_delay", "0s")
        .set("replication.reconnect_delay", "50ms");
  }

  private void startRoot() {
    cluster.start("n1");
    put(root, "first");
  }

  /** Adds a mirror, and waits until it is ready. */
  private ClusterNode mirror(String name, ClusterNode upstream, String... settings) {
    var mirror =
        cluster.addNode(name, ObjectArrays.concat(upstreams(upstream.address()), settings));
    cluster.start(name);
    return mirror;
  }

  /** Starts a mirror that may not become ready. */
  private static void start(ClusterNode mirror, String... overrides) {
    mirror.start(overrides);
    mirror.awaitStarted();
  }

  private static String upstreams(String... addresses) {
    return "mirror.upstreams=" + String.join(",", addresses);
  }

  private static String unusedAddress() {
    return "127.0.0.1:" + PortAllocator.block();
  }

  private ScriptedUpstream scripted(Function<MirrorStatus, List<TailResponse.Builder>> script)
      throws IOException {
    var upstream = new ScriptedUpstream(script);
    cluster.onClose(upstream::close);
    return upstream;
  }

  /** Restarts a mirror so that it follows an upstream that sends the given messages. */
  private ScriptedUpstream script(
      ClusterNode mirror,
      Function<MirrorStatus, TailResponse.Builder> message,
      String... laterUpstreams)
      throws IOException {
    var upstream = scripted(message.andThen(List::of));
    mirror.terminate();
    start(mirror, upstreams(ObjectArrays.concat(upstream.address(), laterUpstreams)), NO_FALLBACK);
    return upstream;
  }

  /** Waits until a mirror is in a state with a reason that contains the text. */
  private static void awaitState(ClusterNode mirror, String state, String reason) {
    await()
        .until(
            () -> status(mirror),
            it -> it.getState().equals(state) && it.getReason().contains(reason));
  }

  private static void awaitUpstream(ClusterNode mirror, String name) {
    await()
        .until(
            () -> status(mirror),
            it -> it.getState().equals("following") && it.getUpstream().equals(name));
  }

  /** Waits until the cluster's status lists a mirror with the given state and reason. */
  private static void awaitListed(ClusterNode member, String state, String reason) {
    await()
        .until(
            () -> clusterStatus(member).getMirrorsList(),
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
    startRoot();
    ClusterNode leaf = mirror("leaf", mirror("middle", root));
    for (int i = 0; i < 20; i++) {
      put(root, "v" + i);
      assertEquals("v" + i, get(leaf, i % 2 == 0 ? LINEARIZABLE : LEASE));
    }
    put(root, "last");
    var token = read(root, at(LINEARIZABLE)).getHeader().getToken();
    ReadReply reply = read(leaf, at(AT_LEAST).setToken(token));
    assertEquals("last", reply.getGet().getKv().getValue().toStringUtf8());
    assertEquals("mirror", reply.getHeader().getRole());
    assertEquals(
        "bounded", read(leaf, at(BOUNDED).setMaxStalenessMs(10_000)).getHeader().getMethod());
    assertTrue(read(leaf, at(EVENTUAL)).getHeader().getStalenessMs() >= 0);

    var rejected = failure(() -> put(leaf, "no"));
    assertEquals(ErrorCode.NOT_LEADER, rejected.getCode());
    assertEquals(root.address(), rejected.getLeader());
    var admin = ClusterGrpc.newBlockingStub(leaf.direct().channel());
    assertContains(
        "leaf is a mirror",
        failure(() -> admin.stepDown(StepDownRequest.getDefaultInstance())).getMessage());

    assertContains("200 ", leaf.httpGet("/readyz"));
    assertContains("200 ", leaf.httpGet("/kv/get/key"));
    assertContains("read-only mirror", leaf.httpGet("/writable"));
    assertContains("\"upstream\":\"middle\"", leaf.httpGet("/status").replace(" ", ""));
    assertContains("\"replica\"", leaf.httpGet("/replication/status"));
    assertContains("quorate_mirror_staleness_seconds{", leaf.httpGet("/metrics"));
    await().until(() -> clusterStatus(leaf), it -> it.getWritable() && it.getMirrorsCount() == 2);
    try (var backups = new BackupSnapshotDownloader(Dialer.plaintext())) {
      var snapshot = backups.open(leaf.address(), clusterStatus(leaf).getGroupId());
      assertTrue(snapshot.position().index() >= token.getIndex());
    }
  }

  @Test
  void aWatchMovesBetweenAMemberAndAMirrorAndEndsWhenTheMirrorIsCutOff() throws Exception {
    startRoot();
    cluster.checkSafetyOnly();
    ClusterNode mirror = mirror("mirror", root);
    var request = WatchRequest.newBuilder().setPrefix(ByteString.EMPTY);
    Iterator<WatchResponse> onRoot =
        WatchGrpc.newBlockingStub(root.direct().channel()).watch(request.build());
    request.setCursor(onRoot.next().getCursor());
    put(root, "second");

    Iterator<WatchResponse> onMirror =
        WatchGrpc.newBlockingStub(mirror.direct().channel()).watch(request.build());
    assertEquals("mirror", onMirror.next().getNode());
    assertEquals(nextEvents(onRoot), nextEvents(onMirror));

    root.terminate();
    assertContains("stopping", failure(() -> nextEvents(onRoot)).getMessage());
    assertContains("cannot confirm its state", failure(() -> nextEvents(onMirror)).getMessage());
  }

  private static List<WatchEvent> nextEvents(Iterator<WatchResponse> responses) {
    return Iterators.find(responses, response -> response.getEventsCount() > 0).getEventsList();
  }

  @Test
  void withTheRootDownALeafReportsItsStalenessAndRefusesFreshReads() throws Exception {
    startRoot();
    cluster.checkSafetyOnly();
    ClusterNode middle = mirror("middle", root);
    ClusterNode leaf = mirror("leaf", middle, "replication.max_lag=1s");
    root.terminate();
    long stopped = System.nanoTime();

    await().until(() -> leaf.server().notReadyReason().isPresent());
    long downMs = (System.nanoTime() - stopped) / 1_000_000;
    assertTrue(status(leaf).getStalenessMs() >= downMs);
    assertTrue(read(leaf, at(EVENTUAL)).getHeader().getStalenessMs() >= downMs);
    assertEquals(
        ErrorCode.STALENESS_NOT_MET,
        failure(() -> read(leaf, at(BOUNDED).setMaxStalenessMs(500).setTimeoutMs(200))).getCode());
    assertEquals(
        Outcome.NOT_APPLIED,
        failure(() -> read(leaf, at(LINEARIZABLE).setTimeoutMs(200))).getOutcome());
    ClusterStatus view = clusterStatus(leaf);
    assertFalse(view.getWritable());
    assertContains("has no path to a member", view.getReason());
    assertEquals("leaf", view.getMirrors(0).getName());

    leaf.terminate();
    start(leaf);
    assertEquals("first", get(leaf, EVENTUAL));
    assertTrue(status(leaf).getStalenessMs() >= downMs, "the staleness should survive a restart");
  }

  @Test
  void aLeafFallsBackToTheRootAndReturnsToItsUpstream() throws Exception {
    startRoot();
    ClusterNode middle = mirror("middle", root);
    ClusterNode leaf = mirror("leaf", middle);
    middle.terminate();
    put(root, "second");
    assertEquals("second", get(leaf, LINEARIZABLE));
    awaitUpstream(leaf, "n1");

    start(middle);
    awaitUpstream(leaf, "middle");
    assertEquals(1, status(leaf).getFullSyncs());
    assertEquals(0, status(middle).getFullSyncs());
  }

  @Test
  void aMirrorLeavesAnUpstreamThatIsAliveButCutOff() throws Exception {
    startRoot();
    cluster.checkSafetyOnly();
    ClusterNode middle = mirror("middle", root);
    ClusterNode leaf = mirror("leaf", middle);
    middle.terminate();
    leaf.terminate();
    start(middle, upstreams(unusedAddress()), NO_FALLBACK);
    start(leaf);
    awaitUpstream(leaf, "middle");
    awaitUpstream(leaf, "n1");
  }

  @Test
  void aMirrorReturnsLessOftenToAPreferredUpstreamThatKeepsFailing() throws Exception {
    startRoot();
    ClusterNode middle = mirror("middle", root);
    ClusterNode leaf = mirror("leaf", middle);
    long startNanos = System.nanoTime();
    for (int i = 0; i < 3; i++) {
      await().ignoreExceptions().until(() -> get(leaf, LINEARIZABLE).equals("first"));
      middle.terminate();
      awaitUpstream(leaf, "n1");
      cluster.start("middle");
      awaitUpstream(leaf, "middle");
    }
    // The first return delays the second by 2 s, and the second delays the third by 4 s.
    assertTrue(System.nanoTime() - startNanos > Duration.ofSeconds(1 + 2 + 4).toNanos());
  }

  @Test
  void aMirrorLeavesASilentUpstream() throws Exception {
    startRoot();
    ClusterNode mirror = mirror("mirror", root);
    var silent = scripted(_ -> List.of());
    mirror.terminate();
    start(mirror, upstreams(silent.address(), root.address()));
    awaitUpstream(mirror, "n1");
  }

  @Test
  void aMirrorLeavesAnUpstreamWhoseBacklogNeverEnds() throws Exception {
    startRoot();
    ClusterNode mirror = mirror("mirror", root, "replication.max_lag=1s");
    var slow =
        scripted(position ->
            List.of(TailResponse.newBuilder().setBatch(ScriptedUpstream.batchAfter(position))));
    slow.repeats = true;
    mirror.terminate();
    start(mirror, upstreams(slow.address(), root.address()));
    awaitUpstream(mirror, "fake");
    awaitUpstream(mirror, "n1");
  }

  @Test
  void aMirrorPrefersASlowUpstreamToOneWithoutALeader() throws Exception {
    startRoot();
    ClusterNode mirror = mirror("mirror", root, "replication.max_lag=1s", NO_FALLBACK);
    var slow =
        scripted(position ->
            List.of(TailResponse.newBuilder().setBatch(ScriptedUpstream.batchAfter(position))));
    var hasSentBatch = new AtomicBoolean();
    var leaderless =
        scripted(position ->
            List.of(
                hasSentBatch.getAndSet(true)
                    ? TailResponse.newBuilder()
                        .setReadIndex(TailReadIndexReply.newBuilder().setId(-1))
                    : TailResponse.newBuilder().setBatch(ScriptedUpstream.batchAfter(position))));
    for (var upstream : List.of(slow, leaderless)) {
      upstream.repeats = true;
      upstream.status = clusterStatus(root);
    }
    mirror.terminate();
    start(mirror, upstreams(slow.address(), leaderless.address()));
    await().until(hasSentBatch::get);

    // A mirror otherwise avoids a slow upstream for a minute.
    await().atMost(Duration.ofSeconds(40)).until(() -> slow.streams.get() > 1);
    mirror.terminate();
  }

  @Test
  void aCrashedMirrorReplaysItsLogWithoutAnUpstream() throws Exception {
    startRoot();
    cluster.checkSafetyOnly();
    ClusterNode mirror = mirror("mirror", root);
    mirror.terminate();
    Path state = mirror.data().resolve("mirror").resolve("state");
    new StateDirectory(state).copyTo(cluster.directory().resolve("flushed"));
    start(mirror);
    put(root, "unflushed");
    assertEquals("unflushed", get(mirror, LINEARIZABLE));
    mirror.terminate();
    root.terminate();
    DurableFiles.deleteTree(state);
    Files.move(cluster.directory().resolve("flushed"), state);

    start(mirror);
    assertEquals("unflushed", get(mirror, EVENTUAL));
  }

  @Test
  void purgedEntriesComeFromAnotherUpstreamOrElseFromAFullSync() throws Exception {
    startRoot();
    ClusterNode middle = mirror("middle", root, "mirror.log_retention_bytes=1MiB");
    ClusterNode single = mirror("single", middle);
    ClusterNode dual = mirror("dual", middle, upstreams(middle.address(), root.address()));
    single.terminate();
    dual.terminate();
    for (int i = 0; i < 8; i++) {
      put(root, Integer.toString(i).repeat(300_000));
      assertEquals(300_000, get(middle, LINEARIZABLE).length());
    }
    put(root, "last");

    cluster.start("dual");
    assertEquals("last", get(dual, LINEARIZABLE));
    assertEquals(0, status(dual).getFullSyncs());
    start(single);
    await().pollInterval(Duration.ofMillis(1)).until(() -> get(single, EVENTUAL).equals("last"));
    await().until(() -> status(single).getFullSyncs() == 1);
  }

  @Test
  void aMirrorThatContinuesFromTheLogDeletesItsPartialDownload() throws Exception {
    startRoot();
    ClusterNode leaf = mirror("leaf", root);
    leaf.terminate();
    put(root, "last");
    // The log of this mirror starts after the leaf's position.
    ClusterNode middle = mirror("middle", root, "snapshot.rate_bytes_per_second=1KiB");
    start(leaf, upstreams(middle.address()), NO_FALLBACK);
    Path transfer = leaf.data().resolve("mirror").resolve("transfer");
    await()
        .until(() ->
            Stream.of(transfer.toFile().listFiles())
                .anyMatch(download -> new File(download, "manifest.json").exists()));
    leaf.terminate();
    assertEquals(1, transfer.toFile().list().length);

    start(leaf, upstreams(root.address()));
    awaitUpstream(leaf, "n1");
    await().until(() -> transfer.toFile().list().length == 0);
    assertEquals(0, status(leaf).getFullSyncs());
  }

  @Test
  void mirrorsThatNameEachOtherReportTheLoop() throws Exception {
    startRoot();
    ClusterNode a = mirror("a", root);
    ClusterNode b = mirror("b", a);
    a.terminate();
    b.terminate();
    start(a, upstreams(b.address()), NO_FALLBACK);
    start(b, NO_FALLBACK);
    await().until(() -> (status(a).getReason() + status(b).getReason()).contains("form a loop"));
    assertEquals("first", get(a, EVENTUAL));
    assertTrue(a.server().notReadyReason().isPresent());

    a.terminate();
    start(a, upstreams(b.address(), root.address()), NO_FALLBACK);
    put(root, "second");
    b.awaitReady();
    assertEquals("second", get(b, LINEARIZABLE));
  }

  @Test
  void aMirrorKeepsItsDataWhenItsUpstreamBelongsToAnotherCluster() throws Exception {
    startRoot();
    cluster.checkSafetyOnly();
    ClusterNode mirror = mirror("mirror", root);
    ClusterNode other = clusters.start(singleNode()).node(1);
    mirror.terminate();
    start(mirror, upstreams(other.address()), NO_FALLBACK);
    awaitState(mirror, "disconnected", "the upstream belongs to the cluster with ID");
    assertEquals("first", get(mirror, EVENTUAL));
  }

  @Test
  void anEntryOfANewerVersionStopsFollowingButNotServing() throws Exception {
    startRoot();
    cluster.allowErrors("stopped following: .*upgrade this node");
    ClusterNode mirror = mirror("mirror", root);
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
    awaitState(mirror, "halted", "upgrade this node");
    awaitListed(root, "halted", "upgrade this node");
    assertEquals("first", get(mirror, EVENTUAL));

    mirror.terminate();
    put(root, "second");
    start(mirror, NO_FALLBACK);
    assertEquals("second", get(mirror, LINEARIZABLE));
  }

  @Test
  void aPromotionIsRefusedIfAnyUpstreamKnowsALeader() throws Exception {
    startRoot();
    ClusterNode mirror = mirror("mirror", root);
    await().until(() -> clusterStatus(mirror), ClusterStatus::getWritable);
    var leaderless = scripted(_ -> List.of());
    mirror.terminate();
    start(mirror, upstreams(leaderless.address(), root.address()));
    var admin = ClusterGrpc.newBlockingStub(mirror.direct().channel());
    var request = PromoteMirrorRequest.newBuilder().setAcceptLoss(true).build();
    assertContains("still has a leader", failure(() -> admin.promoteMirror(request)).getMessage());
  }

  @Test
  void aDivergedMirrorServesNothingAndSyncsOnlyFromAnUpstreamWithALeader() throws Exception {
    startRoot();
    ClusterNode mirror = mirror("mirror", root);
    ScriptedUpstream cutOff =
        script(
            mirror,
            position ->
                TailResponse.newBuilder()
                    .setBatch(ScriptedUpstream.batchAfter(position).setDigest("00")));
    awaitState(mirror, "diverged", "so this mirror keeps its data");
    assertEquals(0, cutOff.snapshotRequests.get());

    mirror.terminate();
    start(mirror, upstreams(unusedAddress()), NO_FALLBACK);
    assertContains("serves no reads", failure(() -> get(mirror, EVENTUAL)).getMessage());

    mirror.terminate();
    start(mirror, NO_FALLBACK);
    mirror.awaitReady();
    assertEquals("first", get(mirror, LINEARIZABLE));
    assertEquals(1, status(mirror).getFullSyncs());
  }

  @Test
  void aDivergedMirrorSyncsFromItsSecondUpstreamIfTheFirstIsCutOff() throws Exception {
    startRoot();
    ClusterNode mirror = mirror("mirror", root);

    var _ =
        script(
            mirror,
            position ->
                TailResponse.newBuilder()
                    .setBatch(ScriptedUpstream.batchAfter(position).setDigest("00")),
            root.address());

    mirror.awaitReady();
    assertEquals("first", get(mirror, LINEARIZABLE));
    assertEquals(1, status(mirror).getFullSyncs());
  }

  @Test
  void aMirrorDoesNotLeaveItsUpstreamForAWitnessOrAMemberWithAFullDisk() throws Exception {
    startRoot();
    ClusterNode mirror = mirror("mirror", root);
    var refusal = TailEnd.newBuilder().setReason(TailEnd.Reason.UNAVAILABLE);
    ScriptedUpstream preferred =
        script(mirror, _ -> TailResponse.newBuilder().setEnd(refusal), root.address());
    awaitUpstream(mirror, "n1");

    for (var node :
        List.of(
            NodeStatus.newBuilder().setRole("witness").setState("running"),
            NodeStatus.newBuilder().setRole("follower").setState("disk_full"))) {
      preferred.status =
          clusterStatus(root).toBuilder().setReportedBy("n2").addNodes(node.setId("n2")).build();
      int probes = preferred.statusRequests.get();
      await().until(() -> preferred.statusRequests.get() >= probes + 2);
      assertEquals(1, preferred.streams.get(), node::toString);
    }
  }

  @Test
  void aFullDiskStopsFollowingButNotServing() throws Exception {
    startRoot();
    cluster.checkSafetyOnly();
    ClusterNode mirror = mirror("mirror", root);
    mirror.terminate();
    put(root, "second");
    start(mirror, "disk.min_free_bytes=1024TiB");
    awaitState(mirror, "disk_full", "add space");
    awaitListed(root, "disk_full", "add space");
    assertEquals("first", get(mirror, EVENTUAL));
  }

  @Test
  void membersAndMirrorsRefuseEachOthersDirectories() {
    startRoot();
    ClusterNode mirror = mirror("mirror", root);
    cluster.stop("mirror", "n1");
    Exception asMember = mirror.startExpectingFailure(upstreams());
    assertContains(
        "belongs to a mirror", assertInstanceOf(StartupException.class, asMember).getMessage());
    Exception asMirror = root.startExpectingFailure("members=", upstreams(mirror.address()));
    assertContains(
        "belongs to a member", assertInstanceOf(StartupException.class, asMirror).getMessage());
  }

  @Test
  void aTlsMirrorRejectsClientsUntilItKnowsThePolicyAndThenEnforcesIt() {
    Cluster secured =
        clusters.create(singleNode().tls().mirror("middle", "n1").mirror("leaf", "middle"));
    secured.checkSafetyOnly();
    secured.mirrors().forEach(mirror -> start(mirror.set("auth.required", false)));
    ClusterNode leaf = secured.node("leaf");
    CertificateDirectory certificates = secured.security().certificates();
    CertifiedKey admin = certificates.read("admin");
    CertifiedKey eve = secured.security().issueClient("eve");
    ReadRequest read = request(at(LINEARIZABLE));
    var unknown = failure(() -> connectToLeaf(secured, admin).read(read));
    assertEquals(ErrorCode.UNAVAILABLE, unknown.getCode(), unknown::toString);

    secured.start("n1");
    leaf.awaitReady();
    assertEquals("leaf", connectToLeaf(secured, admin).read(read).getHeader().getNode());
    assertUnauthenticated(connectToLeaf(secured, eve));
    assertUnauthenticated(connectToLeaf(secured, certificates.read("middle")));

    secured.stop("middle", "n1", "leaf");
    start(leaf);
    assertUnauthenticated(connectToLeaf(secured, eve));
    var own = connectToLeaf(secured, certificates.read("leaf"));
    assertEquals("leaf", own.read(request(at(EVENTUAL))).getHeader().getNode());
  }

  @Test
  void aFileBasedReplicaEnforcesAccessControlEvenWithoutTls() throws Exception {
    ClusterNode member = clusters.start(singleNode().tls()).node(1);
    ConsistencyToken token = member.direct().put("key", "", Cluster.TIMEOUT).getToken();
    String group = GroupIdCodec.text(token.getGroup());
    String repository = cluster.directory().resolve("repository").toString();
    try (var source = new BackupSnapshotDownloader(Dialer.of(member.server().security()))) {
      var _ =
          new BackupJob(BackupStore.open(repository, null, ProgressListener.NONE), source)
              .run(
                  new BackupJob.Source(
                      member.effectiveConfig().cluster(),
                      group,
                      member.name(),
                      member.address(),
                      token.getIndex()));
    }
    cluster.checkSafetyOnly(); // Without TLS, the checks cannot authenticate.
    ClusterNode replica = cluster.addNode("replica", "members=", "mirror.repository=" + repository);
    cluster.start("replica");
    cluster.stop("replica");
    cluster.start("replica");

    var kv = KvGrpc.newBlockingStub(replica.direct().channel());
    assertUnauthenticated(kv);
    var asNode = new Metadata();
    asNode.put(
        Metadata.Key.of("quorate-caller-bin", Metadata.BINARY_BYTE_MARSHALLER),
        DelegatedCaller.newBuilder().setNode(member.name()).build().toByteArray());
    assertUnauthenticated(kv.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(asNode)));
    var open = OpenSnapshotRequest.newBuilder().setGroupId(group).setReaderId("a").build();
    for (Kind kind : Kind.values()) {
      var snapshots =
          SnapshotsGrpc.newBlockingStub(replica.direct().channel())
              .withInterceptors(kind.interceptor());
      assertEquals(ErrorCode.UNAUTHENTICATED, failure(() -> snapshots.open(open)).getCode());
    }
  }

  private static void assertUnauthenticated(KvGrpc.KvBlockingStub kv) {
    var error = failure(() -> kv.read(request(at(EVENTUAL))));
    assertEquals(ErrorCode.UNAUTHENTICATED, error.getCode(), error::toString);
  }

  private static KvGrpc.KvBlockingStub connectToLeaf(Cluster secured, CertifiedKey certificate) {
    return KvGrpc.newBlockingStub(secured.connect(secured.node("leaf"), certificate));
  }

  private static MirrorStatus status(ClusterNode mirror) {
    return mirror.server().status().getMirror();
  }

  private static ClusterStatus clusterStatus(ClusterNode node) {
    return ClusterGrpc.newBlockingStub(node.direct().channel())
        .status(StatusRequest.getDefaultInstance());
  }

  private static void put(ClusterNode node, String value) {
    node.direct().put("key", value, Cluster.TIMEOUT);
  }

  private static String get(ClusterNode node, Consistency level) {
    return read(node, at(level)).getGet().getKv().getValue().toStringUtf8();
  }

  private static ReadReply read(ClusterNode node, ReadOptions.Builder options) {
    return KvGrpc.newBlockingStub(node.direct().channel()).read(request(options));
  }

  private static ReadRequest request(ReadOptions.Builder options) {
    return ReadRequest.newBuilder()
        .setOptions(options)
        .setGet(Get.newBuilder().setKey(ByteString.copyFromUtf8("key")))
        .build();
  }

  private static ReadOptions.Builder at(Consistency level) {
    return ReadOptions.newBuilder().setConsistency(level);
  }

  private static io.quorate.proto.v1.Error failure(Executable call) {
    return GrpcErrorMapper.fromStatus(assertThrows(StatusRuntimeException.class, call)).error();
  }
}
