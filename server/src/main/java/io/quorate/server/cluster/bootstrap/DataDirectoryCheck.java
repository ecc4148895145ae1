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
 * The result of checking whether a node's data directory belongs to the same cluster as its
 * configured members. {@link #of} is a pure function that compares their group IDs.
 */
public sealed interface DataDirectoryCheck {
  /**
   * The data directory belongs to the right cluster. Either a majority of the configured members
   * report the directory's Raft group, or all members responded and none reports a different group.
   */
  record Confirmed() implements DataDirectoryCheck {}

  /** Too few members have responded to tell whether the data directory belongs to their cluster. */
  record Undecided(String reason) implements DataDirectoryCheck {}

  /**
   * The data directory belongs to the wrong cluster: a majority of the configured members agree on
   * a different Raft group.
   */
  record Mismatch(String reason) implements DataDirectoryCheck {}

  /**
   * Compares the directory's group with the groups that the configured members report.
   *
   * @param group the group recorded in {@code directory}
   * @param replies the Hello responses of the configured members, keyed by name; unresponsive
   *     members and this node itself are absent
   */
  static DataDirectoryCheck of(
      NodeProfile profile, Path directory, GroupSpec group, Map<String, HelloReply> replies) {
    int members = profile.initialMembers().size();
    if (members == 0) {
      return withoutMembers(profile, directory, group);
    }
    int matching = profile.isInitialMember() ? 1 : 0;
    List<String> missing = new ArrayList<>();
    Map<String, List<String>> others = new TreeMap<>();
    boolean singleMemberDecides = group.peers().size() == 1;
    for (Map.Entry<String, String> member : profile.initialMembers().entrySet()) {
      String name = member.getKey();
      if (name.equals(profile.name())) {
        continue;
      }
      HelloReply reply = replies.get(name);
      Identity peer = reply == null ? Identity.getDefaultInstance() : reply.getSelf();
      String peerGroupId = GroupSpec.of(peer.getGroup()).groupId();
      if (reply == null
          || !peer.getCluster().equals(profile.cluster())
          || !(peer.getName().equals(name) || profile.isNameless(name))) {
        missing.add(profile.isNameless(name) ? name : name + " (" + member.getValue() + ")");
      } else if (peerGroupId.equals(group.groupId())) {
        matching++;
      } else if (!peerGroupId.isEmpty()) {
        others.computeIfAbsent(peerGroupId, id -> new ArrayList<>()).add(name);
        singleMemberDecides |= peer.getGroup().getPeersCount() > 1;
      }
    }
    // Do not report a mismatch based on a single member if the directory lists several members.
    // The configuration may date from when the cluster had one node, and that node may since have
    // lost its disk.
    for (Map.Entry<String, List<String>> other : others.entrySet()) {
      if (other.getValue().size() * 2 > members && (members > 1 || singleMemberDecides)) {
        return new Mismatch(
            "data directory %s belongs to another cluster named \"%s\": its group is %s, but the group of %s is %s. Correct node.data_dir, or start this node with a new, empty directory to join that group (keep the current directory until you are sure that its data is not needed). If the directory is correct, check members or replication.primary_address"
                .formatted(
                    directory,
                    profile.cluster(),
                    group.groupId(),
                    String.join(" and ", other.getValue()),
                    other.getKey()));
      }
    }
    return matching * 2 > members || (missing.isEmpty() && others.isEmpty())
        ? new Confirmed()
        : new Undecided(undecided(directory, group, missing, others));
  }

  private static String undecided(
      Path directory, GroupSpec group, List<String> missing, Map<String, List<String>> others) {
    StringBuilder reason =
        new StringBuilder(
            "cannot confirm yet that data directory "
                + directory
                + " (group "
                + group.groupId()
                + ") belongs to the same cluster as the configured members");
    if (!missing.isEmpty()) {
      reason.append("; waiting for ").append(String.join(", ", missing));
    }
    others.forEach((id, names) ->
        reason.append("; ").append(String.join(", ", names)).append(" reported group ").append(id));
    return reason
        .append(
            ". If this is the wrong directory, correct node.data_dir; if those members are"
                + " permanently gone, list the current ones in the members setting")
        .toString();
  }

  /**
   * Checks the directory of a node that has no configured members and therefore expects to be added
   * to a cluster. A directory with a single-voter cluster is rejected, because the node would start
   * serving that cluster on its own.
   */
  private static DataDirectoryCheck withoutMembers(
      NodeProfile profile, Path directory, GroupSpec group) {
    return group.voters().size() > 1
        ? new Confirmed()
        : new Mismatch(
            "data directory "
                + directory
                + " contains a single-node cluster (group "
                + group.groupId()
                + "), but no members are configured, which means that this node expects to be added"
                + " to a cluster. To keep using the existing cluster, set members to "
                + profile.name()
                + "="
                + profile.grpc()
                + "; otherwise correct node.data_dir, or give this node a new directory and keep"
                + " the current one");
  }
}
