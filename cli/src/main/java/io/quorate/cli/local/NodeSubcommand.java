package io.quorate.cli.local;

import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.LocalNode;
import io.quorate.json.Json;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The base class of the commands that act on the process of one local node. */
public abstract class NodeSubcommand extends Subcommand {
  @Parameters(
      paramLabel = "NODE",
      description = "Name of the node, such as n1, or of a mirror, such as m1.")
  private String name = "";

  /** Performs the command's action and returns the resulting state of the node. */
  abstract String act(LocalCluster cluster, LocalNode node) throws Exception;

  @Override
  public final Integer call() throws Exception {
    var cluster = LocalCluster.open(root().dataDirectory(), terminal().environment());
    var before = cluster.node(name);
    var state = act(cluster, before);
    var node = cluster.node(name);
    var pid = node.pid() == 0 ? before.pid() : node.pid();
    if (output().json()) {
      output().document(Json.fields().add("node", name).add("pid", pid).add("state", state));
    } else {
      output().line(name + " " + state + " (process " + pid + ")");
    }
    return ExitCode.OK;
  }

  @Command(
      name = "kill",
      description = "Kills a local node (SIGKILL) to simulate a crash.",
      footer = {"", "Example:", "  quorate kill n2"})
  public static final class KillCommand extends NodeSubcommand {
    @Override
    String act(LocalCluster cluster, LocalNode node) throws IOException, InterruptedException {
      cluster.kill(node);
      return "killed";
    }
  }

  @Command(
      name = "pause",
      description =
          "Pauses a local node (SIGSTOP). Its connections stay open, but it stops responding.",
      footer = {"", "Example:", "  quorate pause n2"})
  public static final class PauseCommand extends NodeSubcommand {
    @Override
    String act(LocalCluster cluster, LocalNode node) throws IOException, InterruptedException {
      cluster.process(node).pause();
      return "paused";
    }
  }

  @Command(
      name = "resume",
      description = "Resumes a paused local node (SIGCONT).",
      footer = {"", "Example:", "  quorate resume n2"})
  public static final class ResumeCommand extends NodeSubcommand {
    @Override
    String act(LocalCluster cluster, LocalNode node) throws IOException, InterruptedException {
      cluster.process(node).resume();
      return "running";
    }
  }

  @Command(
      name = "start",
      description =
          "Starts a stopped local node and waits until it responds and has passed its startup"
              + " checks. The default --timeout is 30s.",
      footer = {"", "Example:", "  quorate start n2"})
  public static final class StartCommand extends NodeSubcommand {
    @Override
    String act(LocalCluster cluster, LocalNode node) throws IOException, InterruptedException {
      var timeout = root().timeoutOr(Duration.ofSeconds(30));
      return cluster.startAndAwait(node, timeout) ? "started" : "was already running";
    }
  }
}
