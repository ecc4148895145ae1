package io.quorate.cli.lock;

import io.quorate.cli.ExitCode;
import io.quorate.client.LockHolder;
import io.quorate.client.QuorateClient;
import io.quorate.client.internal.Results;
import io.quorate.json.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "campaign",
    description = {
      "Campaigns in an application's leader election, or observes it.",
      "Waits until elected, prints the leadership, and resigns when interrupted. Exits with code 4"
          + " if the leadership is lost. For the cluster's own leader, see 'quorate leader'."
    },
    footer = {
      "",
      "Examples:",
      "  quorate lock campaign elections/scheduler host-1:8080",
      "  quorate lock campaign elections/scheduler --listen"
    })
final class LockCampaignCommand extends LockHoldingCommand {
  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the election.")
  private String name = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "VALUE",
      description = "Value to publish as the leader, such as an address.")
  private @Nullable String value;

  @Option(
      names = {"-l", "--listen"},
      description = "Prints the current leader and every change, without campaigning.")
  private boolean listen;

  @Override
  protected int run(QuorateClient client) throws IOException, ExecutionException {
    var proposal = value;
    if (listen == (proposal != null)) throw usage("specify either VALUE or --listen");
    if (proposal == null) return observe(client);
    return hold(
        name,
        (ttl, wait) ->
            client
                .elections()
                .withTtl(ttl)
                .withGracePeriod(gracePeriod())
                .tryCampaign(name, proposal, wait),
        (lock, lost, signals) -> {
          print(Optional.of(new Results.LockHolder(proposal, lock.fencingToken(), lock.leaseId())));
          return awaitSignal(lost, signals);
        });
  }

  private int observe(QuorateClient client) throws ExecutionException {
    try (var signals = new SignalGuard();
        var observation = client.elections().observe(name, this::printOrStop)) {
      try {
        observation.completion().get();
      } catch (InterruptedException e) {
        signals.exitSuccessfully();
      } catch (ExecutionException e) {
        if (!(e.getCause() instanceof UncheckedIOException)) throw e;
      }
      return ExitCode.OK;
    }
  }

  /** Prints the leader, and ends the observation if the reader of stdout has exited. */
  private void printOrStop(Optional<LockHolder> leader) {
    print(leader);
    if (terminal().out().checkError()) throw new UncheckedIOException(new IOException("stdout"));
  }

  private void print(Optional<LockHolder> leader) {
    if (output().json()) {
      var none = Json.fields().add("name", name).add("value", (Object) null);
      output().document(leader.map(holder -> json(name, holder)).orElse(none));
    } else {
      output()
          .line(
              leader
                  .map(it -> "leader " + it.value() + ", fencing token " + it.fencingToken())
                  .orElse("no leader"));
    }
  }
}
