package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandGroup;
import io.quorate.cli.DurationConverter;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.Output;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.client.Lease;
import io.quorate.client.LeaseInfo;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.DurationFormat;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
import io.quorate.server.http.v1.LeaseRoutes;
import io.quorate.server.http.v1.LeaseRoutes.LeaseState;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Groups the {@code quorate lease} subcommands. A lease gives the keys attached to it a time to
 * live.
 */
@Command(
    name = "lease",
    description = "Manages leases, which give keys a time to live.",
    subcommands = {
      LeaseCommand.LeaseGrantCommand.class,
      LeaseCommand.LeaseKeepAliveCommand.class,
      LeaseCommand.LeaseRevokeCommand.class,
      LeaseCommand.LeaseListCommand.class
    })
public final class LeaseCommand extends CommandGroup {

  @Command(
      name = "grant",
      description = "Grants a lease and prints its ID.",
      footer = {"", "Example:", "  quorate lease grant 30s"})
  static final class LeaseGrantCommand extends ClientCommand {
    @Parameters(
        paramLabel = "TTL",
        converter = DurationConverter.class,
        description = "Time to live, 1s to 31d.")
    private Duration ttl = Duration.ZERO;

    @Option(
        names = "--id",
        paramLabel = "ID",
        description = "Lease ID (default: chosen by the cluster).")
    private long id;

    @Override
    protected int run(QuorateClient client) {
      var leases = client.leases();
      print(output(), id == 0 ? leases.grant(ttl) : leases.grant(id, ttl));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "keep-alive",
      description = "Renews a lease to its full time to live.",
      footer = {"", "Example:", "  quorate lease keep-alive 4711 --watch"})
  static final class LeaseKeepAliveCommand extends ClientCommand {
    @Parameters(paramLabel = "ID", description = "Lease ID.")
    private long id;

    @Option(
        names = "--watch",
        description = "Keeps renewing until interrupted or until the lease expires or is revoked.")
    private boolean watch;

    @Override
    protected int run(QuorateClient client) throws InterruptedException, ExecutionException {
      var lease = client.leases().keepAlive(id);
      print(output(), lease);
      if (watch) {
        try (var keepAlive = client.leases().autoKeepAlive(lease)) {
          keepAlive.completion().get();
        }
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "revoke",
      description = "Revokes a lease and deletes its keys.",
      footer = {"", "Example:", "  quorate lease revoke 4711"})
  static final class LeaseRevokeCommand extends ClientCommand {
    @Parameters(paramLabel = "ID", description = "Lease ID.")
    private long id;

    @Override
    protected int run(QuorateClient client) {
      var deleted = client.leases().revoke(id);
      if (output().json()) {
        output()
            .document(
                Json.fields().add("id", Long.toUnsignedString(id)).add("keys_deleted", deleted));
      } else {
        var keys = PluralFormatter.of(deleted, "key");
        output().line("lease " + id + " revoked, " + keys + " deleted");
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "list",
      description = "Lists the leases.",
      footer = {"", "Example:", "  quorate lease list -o json"})
  static final class LeaseListCommand extends ClientCommand {
    @Override
    protected int run(QuorateClient client) {
      var leases = client.leases().list();
      if (output().json()) {
        output().response(Map.of("items", leases.stream().map(LeaseCommand::json).toList()));
      } else {
        var table = new Table("LEASE", "TTL", "REMAINING", "KEYS");
        for (var info : leases) {
          var lease = info.lease();
          table.row(
              lease.id(),
              DurationFormat.of(lease.ttl()),
              DurationFormat.of(lease.remaining()),
              info.keys());
        }
        output().text(table.toString());
      }
      return ExitCode.OK;
    }
  }

  private static void print(Output output, Lease lease) {
    if (output.json()) output.response(json(lease));
    else output.line("lease " + lease.id() + ", " + DurationFormat.of(lease.ttl()));
  }

  private static LeaseState json(Lease lease) {
    return new LeaseState(
        Long.toUnsignedString(lease.id()), lease.ttl().toMillis(), lease.remaining().toMillis());
  }

  private static LeaseRoutes.Lease json(LeaseInfo info) {
    return new LeaseRoutes.Lease(json(info.lease()), info.keys());
  }
}
