package io.quorate.cli.cluster;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.Election;
import io.quorate.client.QuorateClient;
import io.quorate.json.Json;
import io.quorate.text.TermFormat;
import java.time.Duration;
import picocli.CommandLine.Command;

@Command(
    name = "show",
    description =
        "Shows the leader and its term. JSON output also includes the previous leader and the"
            + " duration of the election. Exits with 3 if there is no leader.",
    footer = {"", "Example:", "  quorate leader show"})
final class LeaderShowCommand extends ClientCommand {
  @Override
  protected int run(QuorateClient client) {
    var status = client.admin().status();
    var last =
        client.admin().elections(1).stream()
            .filter(election -> status.isLeader(election.to()))
            .findFirst();
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("leader", status.leader())
                  .add("previous", last.flatMap(Election::from))
                  .add("term", status.term())
                  .add(
                      "duration_ms",
                      last.flatMap(election -> election.timing().elected())
                          .map(Duration::toMillis)));
    } else {
      output().line(status.leader().orElse("none") + ", " + TermFormat.format(status.term()));
    }
    return status.leader().isEmpty() ? ExitCode.UNHEALTHY : ExitCode.OK;
  }
}
