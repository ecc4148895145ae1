package io.quorate.server.cluster.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.raft.GroupSpec;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the check that a node's data directory belongs to the same cluster as its configured
 * members. The node under test is n1, and its directory belongs to Raft group "a".
 */
class DataDirectoryCheckTest {
  private static String[] names(String text) {
    return text.isEmpty() ? new String[0] : text.split(" ", -1);
  }

  /**
   * Each response has the form {@code name=group}, where "-" means no group and "?" means a node
   * with a different cluster name.
   */
  @ParameterizedTest
  @CsvSource({
    "n1,          '',              Confirmed",
    "n1 n2 n3,    '',              Undecided",
    "n1 n2 n3,    n2=a,            Confirmed",
    "n1 n2 n3,    n2=b,            Undecided",
    "n1 n2 n3,    n2=b n3=a,       Confirmed",
    "n1 n2 n3,    n2=b n3=b,       Mismatch",
    "n1 n2 n3,    n2=b n3=c,       Undecided",
    "n1 n2 n3,    n2=b n3=-,       Undecided",
    "n1 n2 n3,    n2=-,            Undecided",
    "n1 n2 n3,    n2=- n3=-,       Confirmed",
    "n1 n2 n3,    n2=? n3=?,       Undecided",
    "n1 n2,       n2=b,            Undecided",
    "n1 n2,       n2=a,            Confirmed",
    "n2 n3 n4,    n2=a,            Undecided",
    "n2 n3 n4,    n2=a n3=a,       Confirmed",
    "n1 n2 n3 n4 n5, n2=a n3=b,    Undecided",
    "n1 n2 n3 n4 n5, n2=b n3=b n4=b, Mismatch",
  })
  void decidesFromTheGroupsOfRespondingMembers(String members, String responses, String expected) {
    Map<String, HelloReply> replies = new TreeMap<>();
    for (String response : names(responses)) {
      String[] parts = response.split("=", 2);
      Identity.Builder self =
          Identity.newBuilder()
              .setName(parts[0])
              .setCluster(parts[1].equals("?") ? "another" : "c");
      if (parts[1].length() == 1 && Character.isLetter(parts[1].charAt(0))) {
        self.getGroupBuilder().setGroupId(parts[1]);
      }
      replies.put(parts[0], HelloReply.newBuilder().setSelf(self).build());
    }
    assertEquals(
        expected, check(BootstrapDecisionTest.profile("n1", names(members)), replies, "n1"));
  }

  /**
   * A node that is waiting to be added must not serve a single-node cluster that it finds in its
   * data directory.
   */
  @ParameterizedTest
  @CsvSource({"n1, Mismatch", "n1 n2 n3, Confirmed"})
  void rejectsASingleNodeDirectoryIfNoMembersAreConfigured(String voters, String expected) {
    assertEquals(expected, check(BootstrapDecisionTest.profile("n1"), Map.of(), names(voters)));
  }

  private static String check(
      NodeProfile profile, Map<String, HelloReply> responses, String... voters) {
    GroupSpec group =
        new GroupSpec(
            "a",
            1,
            Stream.of(voters)
                .map(name -> GroupSpec.Member.of(FakeReplicator.peer(name), true))
                .toList());
    return DataDirectoryCheck.of(profile, Path.of("/data"), group, responses)
        .getClass()
        .getSimpleName();
  }
}
