package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.ListLocks;
import io.quorate.proto.v1.LockContender;
import io.quorate.proto.v1.LockInfo;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.http.v1.LockRoutes;
import java.util.ArrayList;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "list",
    description = "Lists locks and elections with their holders and waiters.",
    footer = {"", "Examples:", "  quorate lock list", "  quorate lock list jobs/ -o json"})
public final class LockListCommand extends ClientCommand {
  @Parameters(
      arity = "0..1",
      paramLabel = "PREFIX",
      description = "Prefix of the names, which you must be allowed to read (default: all locks).")
  private String prefix = "";

  @Mixin private ReadOptions read = new ReadOptions();

  @Override
  protected int run(QuorateClient client) {
    var locks = new ArrayList<LockInfo>();
    var list = ListLocks.newBuilder().setPrefix(prefix);
    do {
      var page = read.send(client, ReadRequest.newBuilder().setListLocks(list)).getLocks();
      locks.addAll(page.getLocksList());
      list.setPage(page.getNextPage());
    } while (!list.getPage().isEmpty());
    if (output().json()) {
      output().response(Map.of("items", locks.stream().map(LockRoutes.LockState::of).toList()));
      return ExitCode.OK;
    }
    var table = new Table("LOCK", "ROLE", "LEASE", "OWNER", "REMAINING", "FENCING TOKEN", "VALUE");
    for (var lock : locks) {
      var name = TsvEscaper.escape(lock.getNameBytes());
      if (lock.hasHolder()) {
        row(table, name, "holder", lock.getHolder(), lock.getHolder().getKv().getCreateRevision());
      }
      for (int i = 0; i < lock.getWaitersCount(); i++) {
        row(table, name, "waiter " + (i + 1), lock.getWaiters(i), "-");
      }
      int omitted = lock.getWaiterCount() - lock.getWaitersCount();
      if (omitted > 0) table.row(name, omitted + " more", "", "", "", "", "");
    }
    output().text(table.toString());
    return ExitCode.OK;
  }

  private static void row(
      Table table, String name, String role, LockContender contender, Object token) {
    table.row(
        name,
        role,
        contender.getKv().getLeaseId(),
        LeaseCommand.owner(contender.getLease()),
        LeaseCommand.remaining(contender.getLease()),
        token,
        TsvEscaper.escape(contender.getKv().getValue()));
  }
}
