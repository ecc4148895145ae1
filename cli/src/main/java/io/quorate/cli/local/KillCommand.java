package io.quorate.cli.local;

import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.cli.output.Output;
import io.quorate.harness.local.LocalCluster;
import io.quorate.json.Json;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "kill",
    description = "Kills a local node to simulate a crash, or pauses and resumes it.",
    footer = {"", "Examples:", "  quorate kill n2", "  quorate kill n2 --signal STOP"})
public final class KillCommand extends Subcommand {
  /** The signals that {@code --signal} accepts, with the resulting state of the node. */
  enum Signal {
    KILL("killed"),
    STOP("paused"),
    CONT("running");

    private final String state;

    Signal(String state) {
      this.state = state;
    }
  }

  @Parameters(
      paramLabel = "NODE",
      description = "Name of the node, such as n1, or of a mirror, such as m1.")
  private String name = "";

  @Option(
      names = "--signal",
      paramLabel = "KILL|STOP|CONT",
      description =
          "Signal to send (default: KILL). STOP pauses the node: its connections stay open, but it"
              + " stops responding. CONT resumes it.")
  private Signal signal = Signal.KILL;

  @Override
  public Integer call() throws IOException, InterruptedException {
    var cluster = LocalCluster.open(root().dataDirectory(), terminal().environment());
    var node = cluster.node(name);
    switch (signal) {
      case KILL -> cluster.kill(node);
      case STOP -> cluster.process(node).pause();
      case CONT -> cluster.process(node).resume();
    }
    printState(output(), name, node.pid(), signal.state);
    return ExitCode.OK;
  }

  static void printState(Output output, String name, long pid, String state) {
    if (output.json()) {
      output.document(Json.fields().add("node", name).add("pid", pid).add("state", state));
    } else {
      output.line(name + " " + state + " (process " + pid + ")");
    }
  }
}
