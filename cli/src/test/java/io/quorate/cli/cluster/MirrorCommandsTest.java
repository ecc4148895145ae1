package io.quorate.cli.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster;
import io.quorate.cli.FakeCluster.CliResult;
import io.quorate.proto.v1.MirrorStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MirrorCommandsTest {
  private final FakeCluster cluster = new FakeCluster();

  @AfterEach
  void close() {
    cluster.close();
  }

  private static MirrorStatus.Builder mirror(String name, String upstream) {
    return MirrorStatus.newBuilder()
        .setName(name)
        .setNodeId("id-" + name)
        .setAddress(name + ":7400")
        .setUpstream(upstream)
        .setUpstreamId("id-" + upstream.replaceFirst("^n", ""))
        .setState("following")
        .setTerm(3)
        .setAppliedIndex(40)
        .setLagEntries(2)
        .setLagMs(81)
        .setStalenessMs(130);
  }

  /** Returns the first column of the table that {@code status} prints. */
  private static List<String> tree(String out) {
    return out.lines()
        .dropWhile(line -> !line.startsWith("NODE"))
        .skip(1)
        .takeWhile(line -> !line.isEmpty())
        .map(line -> line.replaceFirst("(\\w+) .*", "$1"))
        .toList();
  }

  @Test
  void statusDrawsEachMirrorBelowItsUpstream() {
    cluster.admin().addMirror(mirror("m2", "m1").setRegion("eu-west"));
    cluster.admin().addMirror(mirror("m1", "n2"));
    cluster.admin().addMirror(mirror("m3", "n1"));
    var out = cluster.run("status").out();
    assertEquals(
        List.of("n1", "├─ n2", "│  └─ m1", "│     └─ m2", "├─ n3", "└─ m3"), tree(out), out);
    assertTrue(out.matches("(?s).*REGION .* LAG +STALENESS .*"), out);
    assertTrue(
        out.matches("(?s).*m2 +mirror +following +m2:7400 +eu-west +3 +40 +2, 81ms +130ms .*"),
        out);
  }

  @Test
  void statusShowsMirrorsWhoseOutdatedReportsFormALoop() {
    cluster.admin().addMirror(mirror("m1", "m2"));
    cluster.admin().addMirror(mirror("m2", "m1"));
    var out = cluster.run("status").out();
    assertEquals(List.of("n1", "├─ n2", "└─ n3", "m1", "└─ m2"), tree(out), out);
  }

  @Test
  void statusShowsTheViewOfAMirrorThatIsCutOff() {
    cluster.admin().hideMembers();
    cluster.admin().addMirror(mirror("m1", "m2"));
    var cutOff = mirror("m2", "n2").setState("disconnected").setReason("n2 is down");
    cluster.admin().addMirror(cutOff.setStalenessMs(125_000));
    var status = cluster.run("status");
    assertEquals(ExitCode.UNHEALTHY, status.code(), status::toString);
    assertEquals(List.of("m2", "└─ m1"), tree(status.out()), status::toString);
    assertTrue(status.out().matches("(?s).* 40 +- +2m05s .*m2: n2 is down.*"), status::toString);
  }

  @Test
  void commandsOnAllMembersFailIfOnlyAMirrorResponds(@TempDir Path directory) throws IOException {
    cluster.admin().hideMembers();
    var pairs = Files.writeString(directory.resolve("pairs.tsv"), "a\t1\n").toString();
    for (var ran : List.of(cluster.run("config", "show"), cluster.run("kv", "verify", pairs))) {
      assertEquals(ExitCode.UNHEALTHY, ran.code(), ran::toString);
      assertTrue(ran.err().contains("no member of the cluster is reachable"), ran::toString);
    }
  }

  @Test
  void readsPreferTheRegionOfTheOptionOrElseTheVariable() {
    cluster.run("kv", "put", "a", "1");
    var environment =
        Map.of("QUORATE_ENDPOINTS", cluster.endpoints(), "QUORATE_REGION", "region-2");
    var get = "kv get a -o json --timeout 20s";
    var byVariable = CliResult.of(environment, new byte[0], get.split(" ", -1));
    assertTrue(byVariable.out().contains("\"node\":\"n2\""), byVariable::toString);
    var byOption =
        CliResult.of(environment, new byte[0], ("--region region-3 " + get).split(" ", -1));
    assertTrue(byOption.out().contains("\"node\":\"n3\""), byOption::toString);
  }

  @Test
  void statusListsMirrorsAsJson() {
    cluster.admin().addMirror(mirror("m1", "n2").setRegion("eu-west"));
    var json = cluster.run("status", "-o", "json").out();
    assertTrue(json.contains("\"upstream\":\"n2\""), json);
    assertTrue(json.contains("\"lag_entries\":2,\"lag_ms\":81,\"staleness_ms\":130"), json);
  }
}
