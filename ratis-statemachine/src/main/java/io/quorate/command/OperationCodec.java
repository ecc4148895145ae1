package io.quorate.command;

import com.google.protobuf.Message;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Operation;

/**
 * Converts a {@link Command.Operation} to and from protobuf. Client requests and the Raft log use
 * the same encoding. Decoding validates the operation and throws {@link InvalidCommandException} if
 * it can never succeed.
 */
public final class OperationCodec {
  private OperationCodec() {}

  public static Operation encode(Command.Operation operation) {
    var wire = Operation.newBuilder();
    switch (operation) {
      case KvOperation.Put put -> wire.setPut(KvOperationCodec.encode(put));
      case KvOperation.Delete delete -> wire.setDelete(KvOperationCodec.encode(delete));
      case KvOperation.DeleteRange range -> wire.setDeleteRange(KvOperationCodec.encode(range));
      case KvOperation.Transaction transaction ->
          wire.setTransaction(KvOperationCodec.encode(transaction));
      case LeaseOperation.Grant grant ->
          wire.getLeaseGrantBuilder().setLeaseId(grant.leaseId()).setTtlMs(grant.ttlMs());
      case LeaseOperation.KeepAlive keepAlive ->
          wire.getLeaseKeepAliveBuilder().setLeaseId(keepAlive.leaseId());
      case LeaseOperation.Revoke revoke ->
          wire.getLeaseRevokeBuilder().setLeaseId(revoke.leaseId());
      case SessionOperation.Open open ->
          wire.getOpenSessionBuilder().setClient(open.client()).setSessionId(open.sessionId());
      case SessionOperation.Close close ->
          wire.getCloseSessionBuilder().setSessionId(close.sessionId());
      case SessionOperation.Resolve resolve ->
          wire.getResolveBuilder()
              .setSessionId(resolve.sessionId())
              .setSequence(resolve.sequence());
      case DocumentOperation.CreateCollection(Collection collection) ->
          wire.getCreateCollectionBuilder().setCollection(collection);
      case DocumentOperation.DropCollection(String name) ->
          wire.getDropCollectionBuilder().setName(name);
      case DocumentOperation.Put put -> wire.setPutDocuments(DocumentOperationCodec.encode(put));
      case DocumentOperation.Delete delete ->
          wire.setDeleteDocuments(DocumentOperationCodec.encode(delete));
      case DocumentOperation.Update update ->
          wire.setUpdateDocuments(DocumentOperationCodec.encode(update));
      case DocumentOperation.AlterCollection alter ->
          wire.setAlterCollection(DocumentOperationCodec.encode(alter));
    }
    return wire.build();
  }

  public static Command.Operation decode(Operation wire) {
    return switch (wire.getKindCase()) {
      case PUT -> KvOperationCodec.decode(wire.getPut());
      case DELETE -> KvOperationCodec.decode(wire.getDelete());
      case DELETE_RANGE -> KvOperationCodec.decode(wire.getDeleteRange());
      case TRANSACTION -> KvOperationCodec.decode(wire.getTransaction());
      case LEASE_GRANT ->
          new LeaseOperation.Grant(
              wire.getLeaseGrant().getLeaseId(), wire.getLeaseGrant().getTtlMs());
      case LEASE_KEEP_ALIVE -> new LeaseOperation.KeepAlive(wire.getLeaseKeepAlive().getLeaseId());
      case LEASE_REVOKE -> new LeaseOperation.Revoke(wire.getLeaseRevoke().getLeaseId());
      case OPEN_SESSION ->
          new SessionOperation.Open(
              wire.getOpenSession().getClient(), wire.getOpenSession().getSessionId());
      case CLOSE_SESSION -> new SessionOperation.Close(wire.getCloseSession().getSessionId());
      case RESOLVE ->
          new SessionOperation.Resolve(
              wire.getResolve().getSessionId(), wire.getResolve().getSequence());
      case CREATE_COLLECTION ->
          new DocumentOperation.CreateCollection(wire.getCreateCollection().getCollection());
      case DROP_COLLECTION ->
          new DocumentOperation.DropCollection(wire.getDropCollection().getName());
      case PUT_DOCUMENTS -> DocumentOperationCodec.decode(wire.getPutDocuments());
      case DELETE_DOCUMENTS -> DocumentOperationCodec.decode(wire.getDeleteDocuments());
      case UPDATE_DOCUMENTS -> DocumentOperationCodec.decode(wire.getUpdateDocuments());
      case ALTER_COLLECTION -> DocumentOperationCodec.decode(wire.getAlterCollection());
      case GET, KIND_NOT_SET ->
          throw new InvalidCommandException(
              "the operation is empty or has a type that this version does not support");
    };
  }

  /**
   * Returns whether a client's protobuf message can be written to the Raft log as received, because
   * decoding and re-encoding would not change it. Returns false if the check would be expensive.
   *
   * <p>Unknown fields from a newer client must never reach the log, because nodes of different
   * versions would interpret the entry differently.
   */
  public static boolean isCanonical(Operation wire) {
    return wire.hasPut()
        && hasOnlyKnownFields(wire)
        && hasOnlyKnownFields(wire.getPut())
        && !wire.getPut().hasPrecondition();
  }

  private static boolean hasOnlyKnownFields(Message message) {
    return message.getUnknownFields().isEmpty();
  }
}
