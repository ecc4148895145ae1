package io.quorate.server.cluster.bootstrap;

import io.quorate.server.raft.GroupSpec;
import io.quorate.server.storage.datadir.NodeIdentity;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** An in-memory node identity that stands in for a data directory. */
final class FakeIdentity implements NodeIdentity {
  private final String nodeId;
  private final boolean rejoins;
  private volatile @Nullable GroupSpec formed;
  volatile @Nullable List<String> members;
  volatile @Nullable String removed;

  FakeIdentity(String nodeId, boolean rejoins) {
    this.nodeId = nodeId;
    this.rejoins = rejoins;
  }

  @Override
  public Path directory() {
    return Path.of("/data", nodeId);
  }

  @Override
  public String nodeId() {
    return nodeId;
  }

  @Override
  public boolean isRejoining() {
    return rejoins;
  }

  @Override
  public Optional<GroupSpec> enteredGroup() {
    return Optional.ofNullable(formed);
  }

  @Override
  public boolean matchesInitialMembers(List<String> configured) {
    return configured.equals(members);
  }

  @Override
  public void recordInitialMembers(List<String> now) {
    members = now;
  }

  @Override
  public Optional<String> removalReason() {
    return Optional.ofNullable(removed);
  }

  @Override
  public void markRemoved(String reason) {
    removed = reason;
  }

  @Override
  public void enter(GroupSpec group) {
    if (formed != null && !formed.groupId().equals(group.groupId())) {
      throw new AssertionError(
          nodeId + " is already in " + formed + " but tried to enter " + group);
    }
    if (group.peer(nodeId).isEmpty()) {
      throw new AssertionError(nodeId + " tried to enter a group that does not list it: " + group);
    }
    formed = group;
  }
}
