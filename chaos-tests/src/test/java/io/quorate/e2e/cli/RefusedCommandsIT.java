package io.quorate.e2e.cli;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.cluster.CliRunner.Result;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.cli.ExitCode;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the commands that a node prints when it cannot confirm its policy. */
@Timeout(120)
class RefusedCommandsIT {
  private static final Pattern COMMAND = Pattern.compile("`quorate (.* --tls-key \\S+)`");

  @RegisterExtension final Clusters clusters = new Clusters();
  private final Cluster cluster =
      clusters.start(Cluster.named("refused").inProcess().nodes(2).mirror("m1", "n2", "n1").tls());

  @Test
  void thePrintedCommandsBackUpRecoverAndPromote() throws Exception {
    LocalCommands.register(cluster);
    cluster.node("m1").set("auth.required", false).start();
    var onMirror = " --endpoints " + cluster.node("m1").address();
    expect(ExitCode.OK, "kv put k v");
    cluster.node("m1").awaitReady();
    expect(ExitCode.OK, "kv get k" + onMirror);
    cluster.stop("n2");

    runPrintedCommand("backup create " + cluster.directory().resolve("backups"));
    expect(ExitCode.OK, "recover quorum --dry-run");
    runPrintedCommand("recover quorum --accept-loss");
    await().until(() -> run("kv put k w"), result -> result.code() == ExitCode.OK);

    cluster.stop("n1");
    expect(ExitCode.OK, "recover from-mirror m1 --dry-run");
    runPrintedCommand("recover from-mirror m1 --accept-loss");
    expect(ExitCode.OK, "kv get k" + onMirror);
    expect(
        ExitCode.FAILED, "kv get k --cacert " + cluster.security().certificates().ca() + onMirror);
  }

  private void runPrintedCommand(String line) {
    var refusal = run(line);
    var printed = COMMAND.matcher(refusal.err());
    assertTrue(printed.find(), refusal::toString);
    assertTrue(printed.group(1).startsWith(line), refusal::toString);
    InProcessCli.run(printed.group(1).split(" ", -1)).expect(ExitCode.OK);
  }

  private Result run(String line) {
    return LocalCommands.run(cluster, line);
  }

  private void expect(int code, String line) {
    run(line).expect(code);
  }
}
