package io.quorate.server.cluster.bootstrap;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.raft.GroupSpec;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Whether the data directory of a node belongs where the node is configured, judged by the groups
 * that the configured members belong to. {@link #of} is a pure function.
 */
public sealed interface DirectoryCheck {
  /** Most configured members are of this group, or all answered and none is of another. */
  record Confirmed() implements DirectoryCheck {}

  /** Too few have answered. */
  record Open(String reason) implements DirectoryCheck {}

  /** Most configured members are of one other group. */
  record Refuted(String reason) implements DirectoryCheck {}

  /**
   * {@code group}: that of {@code directory}. {@code answers}: configured member → its answer to
   * our Hello; silent ones are absent, this node itself too.
   */
  static DirectoryCheck of(
      NodeProfile profile, Path directory, GroupSpec group, Map<String, HelloReply> answers) {
    int members = profile.initialMembers().size();
    if (members == 0) {
      return ofNobody(profile, directory, group);
    }
    int ours = profile.isInitialMember() ? 1 : 0;
    List<String> missing = new ArrayList<>();
    Map<String, List<String>> others = new TreeMap<>();
    boolean settled = group.peers().size() == 1;
    for (Map.Entry<String, String> member : profile.initialMembers().entrySet()) {
      String name = member.getKey();
      if (name.equals(profile.name())) {
        continue;
      }
      HelloReply answer = answers.get(name);
      Identity them = answer == null ? Identity.getDefaultInstance() : answer.getSelf();
      String theirs = GroupSpec.of(them.getGroup()).groupId();
      if (answer == null
          || !them.getCluster().equals(profile.cluster())
          || !(them.getName().equals(name) || profile.isNameless(name))) {
        missing.add(profile.isNameless(name) ? name : name + " (" + member.getValue() + ")");
      } else if (theirs.equals(group.groupId())) {
        ours++;
      } else if (!theirs.isEmpty()) {
        others.computeIfAbsent(theirs, id -> new ArrayList<>()).add(name);
        settled |= them.getGroup().getPeersCount() > 1;
      }
    }
    // A cluster of one may have grown, and the only member that is named have lost its disk: alone
    // it does not speak for several members.
    for (Map.Entry<String, List<String>> other : others.entrySet()) {
      if (other.getValue().size() * 2 > members && (members > 1 || settled)) {
        return new Refuted(
            "data directory %s belongs to another cluster named \"%s\": its group is %s, that of %s is %s. Correct node.data_dir, or give this node another, empty directory: it then joins them (keep this one until you know that nobody needs its data). If the directory is right, correct members or replication.primary_address"
                .formatted(
                    directory,
                    profile.cluster(),
                    group.groupId(),
                    String.join(" and ", other.getValue()),
                    other.getKey()));
      }
    }
    return ours * 2 > members || (missing.isEmpty() && others.isEmpty())
        ? new Confirmed()
        : new Open(undecided(directory, group, missing, others));
  }

  private static String undecided(
      Path directory, GroupSpec group, List<String> missing, Map<String, List<String>> others) {
    StringBuilder reason =
        new StringBuilder(
            "it is not known yet whether data directory "
                + directory
                + ", of group "
                + group.groupId()
                + ", is that of the configured members");
    if (!missing.isEmpty()) {
      reason.append("; waiting for ").append(String.join(", ", missing));
    }
    others.forEach(
        (id, names) ->
            reason
                .append("; ")
                .append(String.join(", ", names))
                .append(" is of group ")
                .append(id));
    return reason
        .append(
            ". If it is the wrong directory, correct node.data_dir; if those members are gone for"
                + " good, name the present ones in members")
        .toString();
  }

  /** A cluster of one would serve alone, at an address that was meant for a node to be added. */
  private static DirectoryCheck ofNobody(NodeProfile profile, Path directory, GroupSpec group) {
    return group.voters().size() > 1
        ? new Confirmed()
        : new Refuted(
            "data directory "
                + directory
                + " holds a cluster of its own, of group "
                + group.groupId()
                + ", and the configuration names no members, as for a node that is to be added to a"
                + " cluster. To go on with that cluster, set members to "
                + profile.name()
                + "="
                + profile.grpc()
                + "; else correct node.data_dir, or give this node a new directory and keep this"
                + " one");
  }
}
