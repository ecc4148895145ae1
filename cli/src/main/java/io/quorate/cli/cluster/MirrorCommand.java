package io.quorate.cli.cluster;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.client.MirrorStatus;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.ClusterStatus;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

@Command(
    name = "mirror",
    description = "Manages mirrors, which are read-only nodes that are not members of the cluster.",
    subcommands = {MirrorCommand.MirrorListCommand.class, MirrorPromoteCommand.class})
public final class MirrorCommand extends CommandGroup {

  @Command(
      name = "list",
      description = {
        "Lists the mirrors, with their upstream, lag and staleness.",
        "LAG is the number of entries, and the time, by which a mirror trails its upstream."
            + " STALENESS is an upper bound on the age of its data, measured from the leader.",
        "If no member is reachable, use --endpoints to query a mirror."
      },
      footer = {"", "Examples:", "  quorate mirror list", "  quorate mirror list -o json"})
  static final class MirrorListCommand extends ClientCommand {
    @Override
    protected int run(QuorateClient client) {
      var mirrors = TopologyTree.mirrors(client.admin().statusFromAllEndpoints());
      if (output().json()) {
        output().response(Map.of("mirrors", lastReply(ClusterStatus.class).getMirrorsList()));
      } else {
        output().text(mirrors.isEmpty() ? "The cluster has no mirrors.\n" : text(mirrors));
      }
      return ExitCode.OK;
    }

    private static String text(List<MirrorStatus> mirrors) {
      var table =
          new Table(
              "MIRROR", "ADDRESS", "REGION", "UPSTREAM", "STATE", "APPLIED", "LAG", "STALENESS");
      for (var mirror : mirrors) {
        table.row(
            mirror.name(),
            mirror.address(),
            mirror.region().orElse("-"),
            mirror.upstream().map(MirrorStatus.Upstream::name).orElse("-"),
            mirror.state(),
            mirror.position().index(),
            MirrorFormatter.lag(mirror),
            MirrorFormatter.staleness(mirror));
      }
      var notes = MirrorFormatter.notes(mirrors, List.of());
      return table + (notes.isEmpty() ? "" : "\n" + notes);
    }
  }
}
