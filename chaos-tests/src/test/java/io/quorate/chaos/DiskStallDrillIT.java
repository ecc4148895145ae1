package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.harness.os.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the {@code quorate drill} scenario that stalls a disk. The drill needs a separate file
 * system for each node, and the test creates them by running the commands that the drill's error
 * message suggests.
 */
@Tag(Tier.STORAGE)
class DiskStallDrillIT {
  private static final List<String> UP = List.of("up", "--base-port", "16500", "--timeout", "90s");
  private static final List<String> DRILL =
      List.of("drill", "run", "disk-stall", "--max-gap", "20s", "--seed", "5", "--timeout", "10s");

  private Path directory;
  private Path data;
  private CliRunner quorate;

  @RegisterExtension
  final LocalClusterInvariants invariants = new LocalClusterInvariants(() -> data);

  @BeforeEach
  void prepare() throws Exception {
    Privileged.require(
        "freezing a disk in a local cluster", FaultInjectionPrivileges.missingForDisks());
    directory =
        Files.createDirectories(Path.of("target", "chaos", "disk-stall-drill")).toAbsolutePath();
    data = directory.resolve("cluster");
    quorate = new CliRunner(directory);
  }

  private CliRunner.Result quorate(List<String> arguments) {
    return quorate.run(with(arguments, "--data", data.toString()).toArray(String[]::new));
  }

  private static List<String> with(List<String> arguments, String... more) {
    return Stream.concat(arguments.stream(), Stream.of(more)).toList();
  }

  @AfterEach
  void remove() {
    quorate(List.of("down", "--grace", "1s"));
    Shell.run("sh", "-c", "for n in n1 n2 n3; do umount '" + data + "'/$n/data || true; done");
    Shell.run("rm", "-rf", directory.toString());
  }

  @Test
  void drillPassesAfterTheSuggestedDiskSetup() {
    quorate(UP).expect(0);
    var rejected = quorate(DRILL).expect(5);
    quorate(List.of("down", "--wipe", "--grace", "1s")).expect(0);
    var mounts =
        rejected.err().lines().map(String::strip).filter(line -> line.startsWith("mkdir")).toList();
    assertEquals(3, mounts.size(), rejected::err);
    mounts.forEach(Shell::script);

    quorate(UP).expect(0);
    var json = quorate(with(DRILL, "-o", "json")).expect(0).json();
    TestLog.line("drill disk-stall: %s", json);
    assertTrue(
        json.get("passed").asBoolean() && json.get("linearizable").asBoolean(), json::toString);
    assertEquals(0, json.get("acknowledged_lost").asLong() + json.get("duplicated").asLong());
    var elections = json.get("elections");
    assertTrue(elections.size() > 0, json::toString);
    assertTrue(elections.toString().contains("disk_stall"), json::toString);
  }
}
