package io.quorate.cli.cluster;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.SizeFormat;
import io.quorate.client.QuorateClient;
import io.quorate.client.internal.ClientImpl;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.CompactDiskRequest;
import java.time.Duration;
import java.util.HashMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "compact",
    description = {
      "Removes deleted and overwritten records from the disk of a member or a mirror.",
      "The node keeps serving requests. The command waits for up to an hour, or for --timeout, and"
          + " the compaction continues if it is interrupted."
    },
    footer = {"", "Example:", "  quorate node compact n1"})
final class NodeCompactCommand extends ClientCommand {
  @Parameters(paramLabel = "NODE", description = "Name of the node.")
  private String node = "";

  @Override
  protected int run(QuorateClient client) {
    var status = client.admin().status();
    var addresses = new HashMap<String, String>();
    status.mirrors().forEach(mirror -> addresses.put(mirror.name(), mirror.address()));
    status.nodes().forEach(member -> addresses.put(member.name(), member.address()));
    if (!addresses.containsKey(node)) {
      throw CommandFailure.notFound("no node " + node + " in this cluster");
    }
    var request = CompactDiskRequest.getDefaultInstance();
    var timeout = root().timeoutOr(Duration.ofHours(1));
    var disk =
        ((ClientImpl) client)
            .query(addresses.get(node), ClusterGrpc.getCompactDiskMethod(), request, timeout);
    var state = SizeFormat.of(disk.getStateBytes());
    var free = SizeFormat.of(disk.getAvailableBytes());
    if (output().json()) output().response(disk);
    else
      output()
          .line("Compacted " + node + ": the state takes " + state + ", and " + free + " is free.");
    return ExitCode.OK;
  }
}
