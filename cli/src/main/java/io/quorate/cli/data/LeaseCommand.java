package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.Output;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.client.Lease;
import io.quorate.client.QuorateClient;
import io.quorate.command.Limits;
import io.quorate.harness.text.DurationFormat;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
import io.quorate.proto.v1.LeaseGet;
import io.quorate.proto.v1.LeaseInfo;
import io.quorate.proto.v1.LeaseList;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.api.InRange;
import io.quorate.server.http.v1.LeaseRoutes;
import io.quorate.server.http.v1.LeaseRoutes.LeaseState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
      LeaseCommand.LeaseListCommand.class,
      LeaseCommand.LeaseShowCommand.class
    })
public final class LeaseCommand extends CommandGroup {

  @Command(
      name = "grant",
      description = "Grants a lease and prints its ID.",
      footer = {"", "Example:", "  quorate lease grant 30s"})
  static final class LeaseGrantCommand extends ClientCommand {
    @Parameters(paramLabel = "TTL", description = "Time to live, 1s to 31d.")
    @InRange(min = Limits.LEASE_TTL_MIN_MS, max = Limits.LEASE_TTL_MAX_MS)
    private Duration ttl = Duration.ZERO;

    @Option(
        names = "--lease-id",
        paramLabel = "ID",
        description = "Lease ID (default: chosen by the cluster).")
    @InRange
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
    @InRange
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
    @InRange
    private long id;

    @Override
    protected int run(QuorateClient client) {
      var deleted = client.leases().revoke(id);
      if (output().json()) {
        output()
            .document(
                Json.fields()
                    .add("lease_id", Long.toUnsignedString(id))
                    .add("keys_deleted", deleted));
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
    @Mixin private ReadOptions read = new ReadOptions();

    @Override
    protected int run(QuorateClient client) {
      var leases = new ArrayList<LeaseInfo>();
      var list = LeaseList.newBuilder();
      do {
        var page = read.send(client, ReadRequest.newBuilder().setLeaseList(list)).getLeases();
        leases.addAll(page.getLeasesList());
        list.setPage(page.getNextPage());
      } while (list.getPage() != 0);
      if (output().json()) {
        output().response(Map.of("items", leases.stream().map(LeaseRoutes.Lease::of).toList()));
      } else {
        output().text(table(leases));
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "show",
      description = "Shows a lease with its owner and its first 500 keys.",
      footer = {"", "Example:", "  quorate lease show 4711"})
  static final class LeaseShowCommand extends ClientCommand {
    @Parameters(paramLabel = "ID", description = "Lease ID.")
    @InRange
    private long id;

    @Mixin private ReadOptions read = new ReadOptions();

    @Override
    protected int run(QuorateClient client) {
      var get = LeaseGet.newBuilder().setLeaseId(id).setKeys(true);
      var reply = read.send(client, ReadRequest.newBuilder().setLeaseGet(get));
      var lease = reply.getLease();
      if (!lease.getFound()) throw CommandFailure.notFound("lease " + id + " does not exist");
      if (output().json()) {
        output().response(LeaseRoutes.GetLeaseResponse.of(reply, true));
      } else {
        output().text(table(List.of(lease)) + (lease.getKeys() > 0 ? "\n" : ""));
        lease.getAttachedKeysList().forEach(key -> output().line(TsvEscaper.escape(key)));
        long omitted = lease.getKeys() - lease.getAttachedKeysCount();
        if (omitted > 0) output().note(PluralFormatter.of(omitted, "key") + " not shown");
      }
      return ExitCode.OK;
    }
  }

  private static String table(List<LeaseInfo> leases) {
    var table = new Table("LEASE", "TTL", "REMAINING", "KEYS", "OWNER");
    for (var lease : leases) {
      table.row(
          lease.getLeaseId(),
          DurationFormat.of(Duration.ofMillis(lease.getTtlMs())),
          remaining(lease),
          lease.getKeys(),
          owner(lease));
    }
    return table.toString();
  }

  static String remaining(LeaseInfo lease) {
    return lease.getFound() ? DurationFormat.of(Duration.ofMillis(lease.getRemainingMs())) : "-";
  }

  static String owner(LeaseInfo lease) {
    return lease.getOwner().isEmpty() ? "-" : TsvEscaper.escape(lease.getOwnerBytes());
  }

  private static void print(Output output, Lease lease) {
    if (output.json()) output.response(json(lease));
    else output.line("lease " + lease.id() + ", " + DurationFormat.of(lease.ttl()));
  }

  private static LeaseState json(Lease lease) {
    return new LeaseState(
        Long.toUnsignedString(lease.id()), lease.ttl().toMillis(), lease.remaining().toMillis());
  }
}
