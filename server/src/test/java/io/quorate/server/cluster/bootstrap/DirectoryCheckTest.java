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

/** On n1, whose directory is of group "a". */
class DirectoryCheckTest {
  private static String[] names(String text) {
    return text.isEmpty() ? new String[0] : text.split(" ", -1);
  }

  /** {@code answers}: "n2=b n3=-": its group, "-" for none, "?" for another cluster's node. */
  @ParameterizedTest
  @CsvSource({
    "n1,          '',              Confirmed",
    "n1 n2 n3,    '',              Open",
    "n1 n2 n3,    n2=a,            Confirmed",
    "n1 n2 n3,    n2=b,            Open",
    "n1 n2 n3,    n2=b n3=a,       Confirmed",
    "n1 n2 n3,    n2=b n3=b,       Refuted",
    "n1 n2 n3,    n2=b n3=c,       Open",
    "n1 n2 n3,    n2=b n3=-,       Open",
    "n1 n2 n3,    n2=-,            Open",
    "n1 n2 n3,    n2=- n3=-,       Confirmed",
    "n1 n2 n3,    n2=? n3=?,       Open",
    "n1 n2,       n2=b,            Open",
    "n1 n2,       n2=a,            Confirmed",
    "n2 n3 n4,    n2=a,            Open",
    "n2 n3 n4,    n2=a n3=a,       Confirmed",
    "n1 n2 n3 n4 n5, n2=a n3=b,    Open",
    "n1 n2 n3 n4 n5, n2=b n3=b n4=b, Refuted",
  })
  void theConfiguredMembersThatAnswerDecide(String members, String answers, String expected) {
    Map<String, HelloReply> replies = new TreeMap<>();
    for (String answer : names(answers)) {
      String[] parts = answer.split("=", 2);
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

  /** A node to be added must not serve by itself what it finds in its directory. */
  @ParameterizedTest
  @CsvSource({"n1, Refuted", "n1 n2 n3, Confirmed"})
  void withoutMembersAClusterOfOneIsNotServed(String voters, String expected) {
    assertEquals(expected, check(BootstrapDecisionTest.profile("n1"), Map.of(), names(voters)));
  }

  private static String check(
      NodeProfile profile, Map<String, HelloReply> answers, String... voters) {
    GroupSpec group =
        new GroupSpec(
            "a",
            1,
            Stream.of(voters)
                .map(name -> GroupSpec.Member.of(FakeReplicator.peer(name), true))
                .toList());
    return DirectoryCheck.of(profile, Path.of("/data"), group, answers).getClass().getSimpleName();
  }
}
