package io.quorate.server.cluster.status;

import com.google.common.collect.Maps;
import io.quorate.proto.v1.HealthFault;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.status.FaultKind;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Attributes the faults that the members report. A faulty link is attributed to the end that has
 * more faulty links, or to both if they have equally many. Links to members that do not respond are
 * ignored, because those members are already reported as unreachable.
 *
 * @param statuses the status of each member that has responded, by peer ID
 */
record MemberFaults(Map<String, NodeStatus> statuses) {
  private record Link(String from, String to, String reason) {
    boolean touches(String id) {
      return from.equals(id) || to.equals(id);
    }

    String otherEnd(String id) {
      return from.equals(id) ? to : from;
    }
  }

  /** Returns the faults that would remain if all other members stopped. */
  MemberFaults only(Predicate<String> members) {
    return new MemberFaults(Maps.filterKeys(statuses, members::test));
  }

  /** Returns the reason for the first fault that a member reports and whose kind matches. */
  static Optional<String> first(NodeStatus status, Predicate<FaultKind> kind) {
    return status.getFaultsList().stream()
        .filter(fault -> kind.test(FaultKind.of(fault)))
        .map(HealthFault::getReason)
        .findFirst();
  }

  /** Returns the members that have a faulty link to or from the given one. */
  Set<String> disconnectedFrom(String id) {
    return linksOf(id).stream().map(link -> link.otherEnd(id)).collect(Collectors.toSet());
  }

  /** Describes the faulty links of a member, or returns empty if none is attributed to it. */
  Optional<String> linkProblem(String id) {
    Set<String> peers = disconnectedFrom(id);
    return peers.stream().anyMatch(peer -> disconnectedFrom(peer).size() <= peers.size())
        ? Optional.of(linksOf(id).stream().map(Link::reason).collect(Collectors.joining("; ")))
        : Optional.empty();
  }

  /** Returns why a member cannot be relied on as part of a majority, or empty if it can. */
  Optional<String> problem(String id) {
    return Optional.ofNullable(statuses.get(id))
        .flatMap(status -> first(status, kind -> kind.isStall() || kind == FaultKind.DISK))
        .or(() -> linkProblem(id));
  }

  private List<Link> linksOf(String id) {
    return new TreeMap<>(statuses)
        .entrySet().stream()
            .flatMap(node ->
                node.getValue().getFaultsList().stream()
                    .filter(fault -> FaultKind.of(fault).isLink())
                    .map(fault ->
                        new Link(
                            node.getKey(),
                            fault.getPeerId(),
                            node.getValue().getId() + " has had " + fault.getReason())))
            .filter(link -> link.touches(id) && statuses.containsKey(link.to()))
            .toList();
  }
}
