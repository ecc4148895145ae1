package io.quorate.server.cluster;

import io.quorate.command.Command.RegisterNode;
import io.quorate.engine.Engine;
import io.quorate.engine.View;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.ratis.NodeRegistry;
import io.quorate.server.storage.state.LocalState;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the replicated registry says of the members, as of the last {@link #refresh}. Any thread.
 *
 * <p>Only that one reads the state, which waits for an entry that is being applied: whoever asks
 * may be the one that applies it.
 */
public final class MemberCache {
  private static final Logger LOG = LoggerFactory.getLogger(MemberCache.class);

  /**
   * @param index {@link Engine#nodesIndex} at the time
   * @param voters ids of those that are to vote and hold data
   * @param witnesses ids of those that vote and hold none
   * @param learners ids of those that hold data and are not to vote
   */
  private record Known(
      long index, Set<String> voters, Set<String> witnesses, Set<String> learners) {}

  private final LocalState state;
  private final NodeRegistry registry;
  private volatile Known known = new Known(-1, Set.of(), Set.of(), Set.of());
  private final Set<String> proposedWithData = ConcurrentHashMap.newKeySet();

  /**
   * @param registry is told, too
   */
  public MemberCache(LocalState state, NodeRegistry registry) {
    this.state = state;
    this.registry = registry;
  }

  /** Whether it is to have a vote, and is joining while it has none. */
  public boolean isToVote(String id) {
    return known.voters.contains(id);
  }

  /** Whether it keeps the log and no data. */
  public boolean isWitness(String id) {
    return known.witnesses.contains(id);
  }

  /** Returns whether the member is known to keep data; an unregistered one may be a witness. */
  public boolean hasData(String id) {
    Known now = known;
    return now.voters.contains(id)
        || now.learners.contains(id)
        || (proposedWithData.contains(id) && !now.witnesses.contains(id));
  }

  /**
   * Notes a registration that this leader has proposed. It may not be applied until the new member
   * counts toward the sync quorum.
   */
  public void proposed(RegisterNode node) {
    if (node.intended().equals("witness")) {
      proposedWithData.remove(node.id());
    } else {
      proposedWithData.add(node.id());
    }
  }

  public Set<String> witnesses() {
    return known.witnesses;
  }

  /** Reads it again if it has changed. */
  public synchronized void refresh() {
    if (state.ask(Engine::nodesIndex).orElse(known.index) == known.index) {
      return;
    }
    try (View view = state.view()) {
      List<RegisterNode> nodes = view.nodes();
      registry.update(nodes.stream().map(MemberCache::address).toList());
      known =
          new Known(
              view.nodesIndex(), meant("voter", nodes), witnesses(nodes), meant("learner", nodes));
    } catch (RequestException e) {
      LOG.debug("the registry is read again later: {}", e.getMessage());
    }
  }

  /** Ids of those that vote and hold no data. */
  public static Set<String> witnesses(List<RegisterNode> nodes) {
    return meant("witness", nodes);
  }

  private static Set<String> meant(String intended, List<RegisterNode> nodes) {
    return nodes.stream()
        .filter(node -> node.intended().equals(intended))
        .map(RegisterNode::id)
        .collect(Collectors.toUnmodifiableSet());
  }

  private static PeerAddress address(RegisterNode node) {
    return new PeerAddress(node.id(), node.name(), node.grpc(), node.raft(), node.http());
  }
}
