package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.CliRunner.Result;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests failover and recovery in clusters that require TLS and enforce access control. */
@Tag(Tier.CONSENSUS)
class TlsDrillIT {
  private static final String UP = "up --tls --base-port 17100 --timeout 90s --set preset=ci";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  @AfterEach
  void stopLocalCluster() {
    if (Files.exists(directory.resolve(".quorate"))) quorate("down --grace 1s");
  }

  @Test
  void drillsPassAndNameTheCauseOfEachElection() {
    Privileged.require(
        "partitioning the leader of a local cluster",
        FaultInjectionPrivileges.missingForNetworks()
            .or(FaultInjectionPrivileges::missingForMounts));
    quorate(UP).expect(0);
    assertDrillPasses("leader-kill", "process_exit: ");
    assertDrillPasses("leader-pause", "paused");
    assertDrillPasses("partition-leader", "is unreachable");
  }

  @Test
  void usersSurviveAPromotionAndARestore() {
    quorate(UP + " --mode primary-replica").expect(0);
    quorate("auth role create app").expect(0);
    quorate("auth role grant app read --prefix app/").expect(0);
    quorate("auth user create shop --role app").expect(0);
    quorate("auth token create shop --file shop.token").expect(0);
    quorate("kv put app/1 kept").expect(0);
    assertDrillPasses("primary-kill", "promoted to primary");
    quorate("backup create backups").expect(0);
    quorate("down --wipe --grace 1s").expect(0);

    quorate(UP + " --nodes 1 --restore backups").expect(0);
    var read = quorate("kv get app/1 --token-file shop.token").expect(0);
    assertTrue(read.out().contains("kept"), read::toString);
    var write = quorate("kv put app/1 changed --token-file shop.token").expect(1);
    assertTrue(write.err().contains("does not have the write permission"), write::toString);
  }

  private void assertDrillPasses(String drill, String cause) {
    var report = quorate("drill run " + drill + " --max-gap 20s --seed 11 --timeout 10s");
    TestLog.line("%s", report.out());
    report.expect(0);
    var election = Pattern.compile("(?m)^election .*" + Pattern.quote(cause));
    assertTrue(election.matcher(report.out()).find(), report::toString);
  }

  private Result quorate(String arguments) {
    return new CliRunner(directory).run(arguments.split(" ", -1));
  }

  /** Without {@code auth.required}, only the lost data told the node to enforce access control. */
  @Test
  void wipedNodeNeverServesAnAnonymousReadDuringAFullSync() throws Exception {
    Cluster.named("tls-wiped")
        .tls()
        .set("auth.required", "false")
        .set("raft.log_segment_size", "4MiB")
        .set("raft.log_retention_bytes", "8MiB")
        .set("state.flush_bytes", "1MiB")
        .run(TlsDrillIT::wipeFollower);
  }

  private static void wipeFollower(Cluster cluster) throws IOException {
    cluster.client().admin().auth().enable();
    var node = cluster.followers().getFirst();
    purgeLog(cluster);
    node.kill();
    node.wipe();

    var ca = cluster.security().certificates().ca().toFile();
    var credentials = TlsChannelCredentials.newBuilder().trustManager(ca).build();
    var channel = Grpc.newChannelBuilder(node.address(), credentials).build();
    Set<Status.Code> answers = ConcurrentHashMap.newKeySet();
    try (var reader = Executors.newSingleThreadScheduledExecutor()) {
      var _ =
          reader.scheduleWithFixedDelay(
              () -> {
                channel.resetConnectBackoff();
                answers.add(readLocally(KvGrpc.newBlockingStub(channel)));
              },
              0,
              5,
              TimeUnit.MILLISECONDS);
      node.start();
      cluster.awaitAllServing();
      Await.until(
          node + " asks for credentials",
          Cluster.TIMEOUT,
          () -> answers.contains(Status.Code.UNAUTHENTICATED),
          answers::toString);
    } finally {
      channel.shutdownNow();
    }
    assertFalse(answers.contains(Status.Code.OK), answers::toString);
    assertTrue(cluster.status(node).traffic().fullSyncs() > 0, cluster::describe);
  }

  private static void purgeLog(Cluster cluster) {
    var index = cluster.status(cluster.leader()).raft().commitIndex();
    try (var _ = BackgroundWriters.start(cluster.client(), 4, 64 << 10)) {
      Await.until(
          "all nodes have purged the start of the log",
          Cluster.TIMEOUT,
          () ->
              cluster.nodes().stream()
                  .allMatch(node -> cluster.status(node).raft().logStartIndex() > index),
          cluster::describe);
    }
  }

  private static Status.Code readLocally(KvGrpc.KvBlockingStub kv) {
    try {
      var _ =
          kv.withDeadlineAfter(2, TimeUnit.SECONDS)
              .read(
                  ReadRequest.newBuilder()
                      .setOptions(ReadOptions.newBuilder().setConsistency(Consistency.EVENTUAL))
                      .setGet(Get.newBuilder().setKey(ByteString.copyFromUtf8("chaos/ready")))
                      .build());
      return Status.Code.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode();
    }
  }
}
