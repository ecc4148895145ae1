package io.quorate.cli.cluster;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.Election;
import io.quorate.client.QuorateClient;
import io.quorate.json.Json;
import io.quorate.text.Terms;
import picocli.CommandLine.Command;

/** Implements {@code quorate leader show}. */
@Command(
    name = "show",
    description =
        "Shows the leader and its term. JSON output also includes the previous leader and the"
            + " duration of the election. Exits with 3 if there is no leader.",
    footer = {"", "Example:", "  quorate leader show"})
final class LeaderShow extends ClientCommand {
  @Override
  protected int run(QuorateClient client) {
    var status = client.admin().status();
    var last =
        client.admin().elections(1).stream()
            .filter(election -> election.to().equals(status.leader()))
            .findFirst();
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("leader", Names.orNull(status.leader()))
                  .add(
                      "previous",
                      last.map(Election::from).filter(name -> !name.isEmpty()).orElse(null))
                  .add("term", status.term())
                  .add(
                      "took_ms", last.map(Election::electedMs).filter(ms -> ms >= 0).orElse(null)));
    } else {
      output().line(Names.orNone(status.leader()) + ", " + Terms.format(status.term()));
    }
    return status.leader().isEmpty() ? ExitCode.UNHEALTHY : ExitCode.OK;
  }
}
