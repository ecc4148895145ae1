package io.quorate.cli.load;

import io.quorate.cli.output.SizeFormat;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.DurationFormat;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.ClientInfo;
import io.quorate.proto.v1.ClientList;
import io.quorate.proto.v1.ClientsRequest;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.LoadFigures;
import io.quorate.proto.v1.WatchGroup;
import io.quorate.proto.v1.WatchList;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Base class for the commands that list clients or their watches. */
public abstract class ClientListCommand extends LoadCommand {
  @Option(
      names = "--client",
      paramLabel = "NAME",
      description = "Shows only the clients with this name, user or host.")
  private String selected = "";

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of rows in each table (default: 25).")
  private int limit = 25;

  final ClientsRequest request() {
    return ClientsRequest.newBuilder().setClient(selected).setLimit(checked(limit)).build();
  }

  /** Implements {@code quorate clients}. */
  @Command(
      name = "clients",
      description =
          "Lists the clients with their connections, watches and load in the last minute.",
      footer = {"", "Example:", "  quorate clients"})
  public static final class ClientsCommand extends ClientListCommand {
    @Override
    protected int run(QuorateClient client) {
      return show(client, ClusterGrpc.getClientsMethod(), request(), this::print);
    }

    private void print(ClientList list) {
      var table =
          new Table(
              "CLIENT", "NODES", "CONNECTIONS", "WATCHES", "REQUESTS", "REFUSED", "BYTES", "TIME");
      String bound = bound(list.getEstimated());
      for (ClientInfo client : list.getClientsList()) {
        LoadFigures load = client.getLoad();
        table.row(
            describe(client.getClient()),
            String.join(",", client.getNodesList()),
            figure(bound, client.getConnections(), Long::toString),
            figure(bound, client.getWatches(), Long::toString),
            figure(bound, load.getRequests(), Long::toString),
            figure(bound, load.getRefused(), Long::toString),
            figure(bound, load.getBytes(), SizeFormat::of),
            figure(bound, load.getExecutionMicros(), LoadCommand::duration));
      }
      output().text(list.getClientsCount() == 0 ? "No clients.\n" : table.toString());
      printNotes(list.getCoverage(), list.getEstimated(), list.getMore());
    }
  }

  /** Implements {@code quorate watches}. */
  @Command(
      name = "watches",
      description = "Lists the open watches by client, and by the data that they watch.",
      footer = {"", "Example:", "  quorate watches --client orders"})
  public static final class WatchesCommand extends ClientListCommand {
    @Override
    protected int run(QuorateClient client) {
      return show(client, ClusterGrpc.getWatchesMethod(), request(), this::print);
    }

    private void print(WatchList list) {
      output()
          .text(
              list.getClientsCount() == 0
                  ? "No open watches.\n"
                  : table(list, false) + "\n" + table(list, true));
      printNotes(list.getCoverage(), list.getEstimated(), list.getMore());
    }

    private static Table table(WatchList list, boolean byTarget) {
      var table =
          new Table("CLIENT", "WATCHES", "EVENTS", "OLDEST", "NODES", byTarget ? "TARGET" : "");
      String bound = bound(list.getEstimated());
      for (WatchGroup group : byTarget ? list.getTargetsList() : list.getClientsList()) {
        table.row(
            describe(group.getClient()),
            bound + group.getWatches(),
            figure(bound, group.getEvents(), Long::toString),
            DurationFormat.of(Duration.ofSeconds(group.getOldestMs() / 1000)),
            String.join(",", group.getNodesList()),
            byTarget ? describe(group.getTarget()) : "");
      }
      return table;
    }
  }
}
