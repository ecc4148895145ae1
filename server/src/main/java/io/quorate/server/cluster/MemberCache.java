package io.quorate.server.cluster;

import io.quorate.command.Command.RegisterNode;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.ratis.PeerAddressRegistry;
import io.quorate.server.storage.state.LocalState;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches each member's intended role (voter, learner or witness) from the replicated member
 * registry. Thread-safe.
 *
 * <p>Only {@link #refresh} reads the state machine, because such a read blocks while a log entry is
 * being applied. The other methods use the cached roles, so the thread that applies entries can
 * call them safely.
 */
public final class MemberCache {
  private static final Logger LOG = LoggerFactory.getLogger(MemberCache.class);

  /**
   * An immutable snapshot of the members' intended roles.
   *
   * @param index the value of {@link Engine#nodesIndex} when the snapshot was taken
   * @param voters the IDs of the members that are intended to vote and store data
   * @param witnesses the IDs of the members that vote but store no data
   * @param learners the IDs of the members that store data but are not intended to vote
   */
  private record Snapshot(
      long index, Set<String> voters, Set<String> witnesses, Set<String> learners) {}

  private final LocalState state;
  private final PeerAddressRegistry registry;
  private volatile Snapshot snapshot = new Snapshot(-1, Set.of(), Set.of(), Set.of());
  private final Set<String> proposedWithData = ConcurrentHashMap.newKeySet();

  /**
   * Creates an empty cache of the members' intended roles (voter, learner or witness).
   *
   * @param registry the registry of peer addresses, which every refresh also updates
   */
  public MemberCache(LocalState state, PeerAddressRegistry registry) {
    this.state = state;
    this.registry = registry;
  }

  /**
   * Returns whether the member is intended to be a voter. Until it is promoted, such a member
   * counts as joining.
   */
  public boolean isIntendedVoter(String id) {
    return snapshot.voters.contains(id);
  }

  /** Returns whether the member is a witness, which stores the log but no data. */
  public boolean isWitness(String id) {
    return snapshot.witnesses.contains(id);
  }

  /**
   * Returns whether the member is known to store data. Returns false for a member that is not
   * registered yet, because it may be a witness (a voter without data).
   */
  public boolean hasData(String id) {
    Snapshot now = snapshot;
    return now.voters.contains(id)
        || now.learners.contains(id)
        || (proposedWithData.contains(id) && !now.witnesses.contains(id));
  }

  /**
   * Records a member registration that this leader has proposed but not yet applied, so that {@link
   * #hasData} reflects it immediately. Waiting for the registration to be applied could deadlock,
   * because the write quorum may need the new member in order to commit that registration.
   */
  public void onRegistrationProposed(RegisterNode node) {
    if (node.intendedRole().equals("witness")) {
      proposedWithData.remove(node.id());
    } else {
      proposedWithData.add(node.id());
    }
  }

  public Set<String> witnesses() {
    return snapshot.witnesses;
  }

  /** Returns whether a member's registration has changed since the last refresh. Never blocks. */
  public boolean isOutdated() {
    long cached = snapshot.index;
    return state.query(Engine::nodesIndex).orElse(cached) != cached;
  }

  /**
   * Reloads the cached member roles from the state machine if any member's registration has
   * changed.
   */
  public synchronized void refresh() {
    if (!isOutdated()) {
      return;
    }
    try (StateView view = state.view()) {
      List<RegisterNode> nodes = view.nodes();
      registry.update(nodes.stream().map(MemberCache::address).toList());
      snapshot =
          new Snapshot(
              view.nodesIndex(),
              idsWithRole("voter", nodes),
              witnesses(nodes),
              idsWithRole("learner", nodes));
    } catch (RequestException e) {
      LOG.debug("cannot read the member registry; will retry: {}", e.getMessage());
    }
  }

  /** Returns the IDs of the given nodes that are registered as witnesses. */
  public static Set<String> witnesses(List<RegisterNode> nodes) {
    return idsWithRole("witness", nodes);
  }

  private static Set<String> idsWithRole(String intended, List<RegisterNode> nodes) {
    return nodes.stream()
        .filter(node -> node.intendedRole().equals(intended))
        .map(RegisterNode::id)
        .collect(Collectors.toUnmodifiableSet());
  }

  private static PeerAddress address(RegisterNode node) {
    return new PeerAddress(node.id(), node.name(), node.grpc(), node.raft(), node.http());
  }
}
