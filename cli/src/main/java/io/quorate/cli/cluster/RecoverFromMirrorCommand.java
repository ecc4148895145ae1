package io.quorate.cli.cluster;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.client.DataLoss;
import io.quorate.client.MirrorPromotion;
import io.quorate.client.MirrorStatus;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.harness.local.ClusterFile;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.LocalNode;
import io.quorate.harness.text.CliCommandName;
import io.quorate.proto.v1.PromoteMirrorReply;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "from-mirror",
    description = {
      "Turns a mirror into a new cluster, for disaster recovery.",
      "Shows the recovery point first. Writes that the mirror has not received are lost, and"
          + " nothing stops the original cluster from accepting more. Only the mirror has to be"
          + " reachable.",
      "The command can be repeated safely. The default --timeout of the promotion is 10m."
    },
    footer = {
      "",
      "Examples:",
      "  quorate recover from-mirror dr1.example.com:7400 --dry-run",
      "  quorate recover from-mirror m1 --accept-loss"
    })
public final class RecoverFromMirrorCommand extends Subcommand {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration STARTUP_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  @Parameters(
      arity = "0..1",
      paramLabel = "MIRROR",
      description =
          "Name or gRPC address of the mirror (default: the only address in --endpoints).")
  private String mirror = "";

  @Option(names = "--dry-run", description = "Shows the recovery point without changing anything.")
  private boolean dryRun;

  @Option(
      names = "--accept-loss",
      description = "Confirms that the writes after the recovery point are lost.")
  private boolean acceptLoss;

  @Option(
      names = "--force",
      description = "Proceeds even if the mirror can still reach a leader of the original cluster.")
  private boolean force;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (force && !acceptLoss && !dryRun) throw usage("--force requires --accept-loss");
    var address = address();
    MirrorPromotion result;
    try (var client = connectTo(address)) {
      result = client.admin().planMirrorPromotion(address);
      if (!output().json()) output().text(recoveryPoint(result));
      if (!dryRun && result.clusterId().isEmpty()) result = promote(client, address, result);
    }
    if (!dryRun) {
      var local = LocalCluster.find(root().dataDirectory(), terminal().environment());
      if (local.isPresent() && local.get().file().owns(List.of(address))) {
        local.get().recordPromotedMirrors();
      }
      awaitWritable(address);
    }
    print(result, address);
    return ExitCode.OK;
  }

  private MirrorPromotion promote(QuorateClient client, String address, MirrorPromotion plan) {
    var admin = client.admin().withTimeout(root().timeoutOr(DEFAULT_TIMEOUT));
    try {
      var result =
          force
              ? admin.forcePromoteMirror(address)
              : admin.promoteMirror(address, acceptLoss ? DataLoss.ACCEPT : DataLoss.REJECT);
      if (result.index() != plan.index() && !output().json()) {
        output().text("The mirror has received more entries since.\n" + recoveryPoint(result));
      }
      return result;
    } catch (QuorateException e) {
      if (e.outcome() == Outcome.NOT_APPLIED) throw e;
      throw CommandFailure.of(e)
          .withContext("", "The node is either still a mirror or promoted; repeat this command.");
    }
  }

  /** Finds the mirror's address. Only the last resort needs a member of the cluster. */
  private String address() throws IOException {
    if (mirror.contains(":")) return mirror;
    var explicit = root().explicitEndpoints();
    if (mirror.isEmpty()) {
      return explicit
          .filter(endpoints -> endpoints.size() == 1)
          .map(List::getFirst)
          .orElseThrow(() -> usage("specify the name or the address of the mirror to promote"));
    }
    if (explicit.isEmpty()) {
      var local =
          ClusterFile.load(root().dataDirectory()).stream()
              .flatMap(file -> file.allNodes().stream())
              .filter(node -> node.name().equals(mirror))
              .map(LocalNode::grpc)
              .findFirst();
      if (local.isPresent()) return local.get();
    }
    try (var client = connect()) {
      return addressFromStatus(client);
    } catch (QuorateException e) {
      throw CommandFailure.of(e)
          .withContext(
              "cannot look up " + mirror + ": ",
              "Specify the mirror's address, HOST:PORT, instead.");
    }
  }

  private String addressFromStatus(QuorateClient client) {
    var status = client.admin().statusFromAllEndpoints();
    var mirrors = TopologyTree.mirrors(status);
    var addresses =
        mirrors.stream()
            .filter(each -> each.name().equals(mirror))
            .map(MirrorStatus::address)
            .distinct()
            .toList();
    if (addresses.size() == 1) return addresses.getFirst();
    if (addresses.size() > 1) {
      throw usage(
          "several mirrors are named %s; specify one of %s"
              .formatted(mirror, String.join(", ", addresses)));
    }
    // A mirror that has already been promoted is a member.
    return status.nodes().stream()
        .filter(node -> node.name().equals(mirror))
        .findFirst()
        .orElseThrow(() ->
            usage(
                "no mirror is named %s; see `%s status`, or specify its address"
                    .formatted(mirror, CliCommandName.NAME)))
        .address();
  }

  private QuorateClient connectTo(String address) {
    return connect(root -> root.clientBuilder(List.of(address)).discover(false));
  }

  /** Uses a new client for each attempt, because a client stays with the first cluster it sees. */
  private void awaitWritable(String address) throws InterruptedException {
    var deadline = System.nanoTime() + root().timeoutOr(STARTUP_TIMEOUT).toNanos();
    var problem = "it has no leader yet";
    do {
      try (var client = connectTo(address)) {
        if (client.admin().status().writable()) return;
      } catch (QuorateException e) {
        problem = String.valueOf(e.getMessage());
      }
      Thread.sleep(POLL_INTERVAL);
    } while (System.nanoTime() - deadline < 0);
    throw CommandFailure.of(
        ExitCode.UNKNOWN,
        "TIMEOUT",
        "%s was promoted, but does not accept writes: %s; see its log".formatted(address, problem));
  }

  private static String recoveryPoint(MirrorPromotion promotion) {
    return """
    Recovery point of %s:
      Last index       %d
      Last entry       %s
      Complete until   %s
    """
        .formatted(
            promotion.name(),
            promotion.index(),
            describe(promotion.lastEntry()),
            describe(promotion.completeUntil()));
  }

  private static String describe(Optional<Instant> time) {
    return time.map(instant ->
            "%s (%d s ago)"
                .formatted(
                    instant, Math.max(0, Duration.between(instant, Instant.now()).toSeconds())))
        .orElse("unknown");
  }

  private void print(MirrorPromotion result, String address) {
    if (output().json()) {
      output().response(lastReply(PromoteMirrorReply.class));
      return;
    }
    output()
        .line(
            result
                .clusterId()
                .map(id ->
                    "%s at %s is now a new cluster (%s).".formatted(result.name(), address, id))
                .orElse("Nothing was changed."));
    result.warnings().forEach(warning -> output().line("- " + warning));
  }
}
