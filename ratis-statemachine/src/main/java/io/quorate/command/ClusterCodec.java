package io.quorate.command;

import java.util.Set;

/**
 * Converts cluster metadata commands to and from protobuf. The same encoding is used in the Raft
 * log and in the state machine's data.
 */
public final class ClusterCodec {
  private ClusterCodec() {}

  public static io.quorate.proto.internal.v1.RegisterNode encode(Command.RegisterNode node) {
    return io.quorate.proto.internal.v1.RegisterNode.newBuilder()
        .setId(node.id())
        .setName(node.name())
        .setGrpc(node.grpc())
        .setRaft(node.raft())
        .setHttp(node.http())
        .setVersion(node.version())
        .setIntendedRole(node.intendedRole())
        .setJoining(node.joining())
        .build();
  }

  public static Command.RegisterNode decode(io.quorate.proto.internal.v1.RegisterNode wire) {
    return new Command.RegisterNode(
        wire.getId(),
        wire.getName(),
        wire.getGrpc(),
        wire.getRaft(),
        wire.getHttp(),
        wire.getVersion(),
        wire.getIntendedRole(),
        wire.getJoining());
  }

  public static io.quorate.proto.internal.v1.RecordElection encode(
      Command.RecordElection election) {
    ElectionDetails details = election.details();
    var wire = io.quorate.proto.internal.v1.RecordElection.newBuilder();
    if (details.inheritedEntries() >= 0) {
      wire.setInheritedEntries(details.inheritedEntries());
    }
    if (details.unknownEntries() >= 0) {
      wire.setUnknownEntries(details.unknownEntries());
    }
    return wire.setWallMs(election.wallMs())
        .setTerm(election.term())
        .setFrom(election.from())
        .setTo(election.to())
        .setTrigger(election.trigger())
        .setCause(election.cause())
        .setDetectedMs(election.detectedMs())
        .setElectedMs(election.electedMs())
        .setUnavailableMs(election.unavailableMs())
        .setKind(details.kind())
        .setVotes(details.votes())
        .setReported(details.reported())
        .build();
  }

  public static Command.RecordElection decode(io.quorate.proto.internal.v1.RecordElection wire) {
    return new Command.RecordElection(
        wire.getWallMs(),
        wire.getTerm(),
        wire.getFrom(),
        wire.getTo(),
        wire.getTrigger(),
        wire.getCause(),
        wire.getDetectedMs(),
        wire.getElectedMs(),
        wire.getUnavailableMs(),
        new ElectionDetails(
            wire.getKind(),
            wire.getVotes(),
            wire.hasInheritedEntries() ? wire.getInheritedEntries() : -1,
            wire.hasUnknownEntries() ? wire.getUnknownEntries() : -1,
            wire.getReported()));
  }

  public static io.quorate.proto.internal.v1.Configure encode(Command.Configure configure) {
    return io.quorate.proto.internal.v1.Configure.newBuilder()
        .setChangeLogOperations(configure.changeLogOperations())
        .setChangeLogBytes(configure.changeLogBytes())
        .setChangeLogAgeMs(configure.changeLogAgeMs())
        .setSessionTtlMs(configure.sessionTtlMs())
        .setSessionMaxResults(configure.sessionMaxResults())
        .setSessionMaxBytes(configure.sessionMaxBytes())
        .setDisksFull(configure.disksFull())
        .setPreviousValues(configure.previousValues())
        .setEtcdApi(configure.etcdApi())
        .build();
  }

  public static Command.Configure decode(io.quorate.proto.internal.v1.Configure wire) {
    return new Command.Configure(
        wire.getChangeLogOperations(),
        wire.getChangeLogBytes(),
        wire.getChangeLogAgeMs(),
        wire.getSessionTtlMs(),
        wire.getSessionMaxResults(),
        wire.getSessionMaxBytes(),
        wire.getDisksFull(),
        wire.getPreviousValues(),
        wire.getEtcdApi());
  }

  public static io.quorate.proto.internal.v1.SetReplicas encode(ReplicaSet replicas) {
    return io.quorate.proto.internal.v1.SetReplicas.newBuilder()
        .setPrimary(replicas.primary())
        // Sort the members so that every node produces the same bytes.
        .addAllMembers(replicas.members().stream().sorted().toList())
        .setWriteQuorum(replicas.writeQuorum())
        .setMode(replicas.mode())
        .setSyncQuorum(replicas.syncQuorum())
        .setForced(replicas.forced())
        .setEpoch(replicas.epoch() == 1 ? 0 : replicas.epoch())
        .setElected(replicas.elected())
        .build();
  }

  public static ReplicaSet decode(io.quorate.proto.internal.v1.SetReplicas wire) {
    return new ReplicaSet(
        wire.getPrimary(),
        Set.copyOf(wire.getMembersList()),
        wire.getWriteQuorum(),
        wire.getMode(),
        wire.getSyncQuorum(),
        wire.getForced(),
        Math.max(1, wire.getEpoch()),
        wire.getElected());
  }
}
