package io.quorate.command;

/**
 * Everything that can be in the log. The constructors check, so an invalid command cannot exist.
 * What a client may send is an {@link Operation}; the rest is proposed by the leader itself.
 */
public sealed interface Command {

  /** Sent by clients; its result is remembered when it comes with a session. */
  sealed interface Operation extends Command
      permits KvOperation, LeaseOperation, SessionOperation, DocumentOperation {}

  /** The first {@link Entry#version} of entries that may hold it: older programs do not know it. */
  default int since() {
    return 1;
  }

  /** Whether it is about keys, documents, leases or sessions, which a witness does not keep. */
  default boolean isOfData() {
    return switch (this) {
      case Operation _, ExpireLeases _, ExpireSessions _, DeleteDropped _, DigestMark _ -> true;
      case RegisterNode _, ForgetNode _, RecordElection _, Configure _, SetReplicas _, Noop _ ->
          false;
    };
  }

  /** Ends leases whose time (entry time) is past; deletes at most {@code limit} of their keys. */
  record ExpireLeases(int limit) implements Command {}

  record ExpireSessions(int limit) implements Command {}

  /** Deletes at most {@code limit} documents of collections that were dropped. */
  record DeleteDropped(int limit) implements Command {
    @Override
    public int since() {
      return Entry.DOCUMENTS;
    }
  }

  /**
   * A node's name and addresses.
   *
   * @param id the Raft peer id
   * @param intended "voter", "learner", or "witness": a voter that keeps the log and no data
   * @param joining it was told the group and is not added to it yet
   */
  record RegisterNode(
      String id,
      String name,
      String grpc,
      String raft,
      String http,
      String version,
      String intended,
      boolean joining)
      implements Command {}

  /**
   * Drops a node's entry.
   *
   * @param removed it was a member; the id is remembered as one that never becomes a member again
   */
  record ForgetNode(String id, boolean removed) implements Command {}

  /**
   * Why and how leadership changed, as measured by the new leader; -1 = not measured. A later
   * record of the same term amends it.
   */
  record RecordElection(
      long wallMs,
      long term,
      String from,
      String to,
      String trigger,
      String cause,
      long detectedMs,
      long electedMs,
      long unavailableMs,
      ElectionDetails account)
      implements Command {}

  /** Every node records its digest root when it applies this. */
  record DigestMark() implements Command {}

  /** Replicated settings; 0 = leave as it is. */
  record Configure(
      long changeLogOperations,
      long changeLogBytes,
      long changeLogAgeMs,
      long sessionTtlMs,
      int sessionMaxResults,
      long sessionMaxBytes)
      implements Command {}

  /** Stands alone in its entry. */
  record SetReplicas(ReplicaSet replicas) implements Command {
    @Override
    public int since() {
      return Entry.REPLICA_SETS;
    }
  }

  record Noop() implements Command {}
}
