package io.quorate.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.quorate.proto.internal.v1.LogCommand;
import io.quorate.proto.internal.v1.LogEntry;
import java.io.IOException;
import java.util.ArrayList;

/**
 * Converts an {@link Entry} to and from the bytes stored in the Raft log, a {@code LogEntry}
 * message from log.proto.
 */
public final class EntryCodec {
  private EntryCodec() {}

  /**
   * Encodes an entry. Every entry passes through this method before it reaches the log.
   *
   * @throws TooLargeException if the result would exceed {@link Limits#ENTRY_BYTES}
   */
  public static byte[] encode(Entry entry) {
    var wire =
        LogEntry.newBuilder()
            .setVersion(entry.version())
            .setTimeMs(entry.timeMs())
            .setWallMs(entry.wallMs())
            .setTentative(entry.tentative())
            .setRevisionBase(entry.revisionBase());
    for (ProposedCommand proposed : entry.commands()) {
      wire.addCommands(encode(proposed));
    }
    LogEntry message = wire.build();
    if (message.getSerializedSize() > Limits.ENTRY_BYTES) {
      throw new TooLargeException(
          "write needs a log entry of %s bytes, but at most %s are allowed; split it into smaller writes"
              .formatted(message.getSerializedSize(), Limits.ENTRY_BYTES));
    }
    return message.toByteArray();
  }

  /**
   * Decodes an entry and validates all of its commands.
   *
   * @throws UnknownEntryVersionException if the entry was written by a newer release
   * @throws InvalidCommandException if the bytes are malformed or contain an invalid command
   */
  public static Entry decode(byte[] bytes) {
    return decode(bytes, 0, bytes.length);
  }

  /**
   * Decodes and validates an entry from part of an array. The array must not be modified afterward.
   */
  public static Entry decode(byte[] bytes, int offset, int length) {
    LogEntry wire;
    try {
      // Alias the input so that keys and values are copied only once, when they are extracted from
      // the message.
      CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes, offset, length).newCodedInput();
      in.enableAliasing(true);
      wire = LogEntry.parseFrom(in);
      in.checkLastTagWas(0);
    } catch (IOException e) {
      throw new InvalidCommandException(
          "cannot decode a log entry of " + length + " bytes: " + e.getMessage());
    }
    if (wire.getVersion() < 1 || wire.getVersion() > Entry.VERSION) {
      throw new UnknownEntryVersionException(wire.getVersion());
    }
    var commands = new ArrayList<ProposedCommand>(wire.getCommandsCount());
    for (LogCommand command : wire.getCommandsList()) {
      commands.add(
          new ProposedCommand(
              command.getSessionId(),
              command.getSequence(),
              command.getAcknowledged(),
              decode(command),
              requester(command),
              command.hasIdempotencyKey()
                  ? IdempotencyKey.decode(command.getIdempotencyKey())
                  : null));
    }
    return new Entry(
        wire.getVersion(),
        wire.getTimeMs(),
        wire.getWallMs(),
        commands,
        wire.getTentative(),
        wire.getRevisionBase());
  }

  /** Returns {@link Entry#wallMs} of a valid serialized entry, without decoding its commands. */
  public static long wallMs(ByteString entry) {
    try {
      CodedInputStream in = entry.newCodedInput();
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        if (WireFormat.getTagFieldNumber(tag) == LogEntry.WALL_MS_FIELD_NUMBER) {
          return in.readUInt64();
        }
        in.skipField(tag);
      }
      return 0;
    } catch (IOException e) {
      throw new InvalidCommandException("cannot decode a log entry: " + e.getMessage());
    }
  }

  private static Requester requester(LogCommand wire) {
    return wire.getUser().isEmpty() && !wire.getRestricted()
        ? Requester.NONE
        : new Requester(wire.getUser(), wire.getRestricted());
  }

  private static LogCommand encode(ProposedCommand proposed) {
    var wire =
        LogCommand.newBuilder()
            .setSessionId(proposed.sessionId())
            .setSequence(proposed.sequence())
            .setAcknowledged(proposed.acknowledged());
    if (!proposed.requester().isNone()) {
      wire.setUser(proposed.requester().user()).setRestricted(proposed.requester().restricted());
    }
    IdempotencyKey key = proposed.idempotencyKey();
    if (key != null) {
      wire.getIdempotencyKeyBuilder()
          .setKey(key.key())
          .setRequestHash(key.requestHash().toByteString());
    }
    switch (proposed.command()) {
      case Command.ClientOperation client -> wire.setOperation(client.operation());
      case Command.ExpireLeases expire -> wire.getExpireLeasesBuilder().setLimit(expire.limit());
      case Command.ExpireKeys(int limit) -> wire.getExpireKeysBuilder().setLimit(limit);
      case Command.ExpireSessions expire ->
          wire.getExpireSessionsBuilder().setLimit(expire.limit());
      case Command.DeleteDropped(int limit) -> wire.getDeleteDroppedBuilder().setLimit(limit);
      case Command.ExpireIdempotencyKeys(int limit) ->
          wire.getExpireIdempotencyKeysBuilder().setLimit(limit);
      case Command.MaintainIndexes(int limit) -> wire.getMaintainIndexesBuilder().setLimit(limit);
      case Command.RegisterNode node -> wire.setRegisterNode(ClusterCodec.encode(node));
      case Command.ForgetNode node ->
          wire.getForgetNodeBuilder().setId(node.id()).setRemoved(node.removed());
      case Command.RecordElection election -> wire.setRecordElection(ClusterCodec.encode(election));
      case Command.DigestMark() -> wire.getDigestMarkBuilder();
      case Command.Configure configure -> wire.setConfigure(ClusterCodec.encode(configure));
      case Command.ChangeAuth auth -> wire.setAuthChange(auth.change());
      case Command.Noop() -> wire.getNoopBuilder();
      case Command.SetReplicas(ReplicaSet replicas) ->
          wire.setSetReplicas(ClusterCodec.encode(replicas));
    }
    return wire.build();
  }

  private static Command decode(LogCommand wire) {
    return switch (wire.getKindCase()) {
      case OPERATION -> new Command.ClientOperation(wire.getOperation());
      case EXPIRE_LEASES -> new Command.ExpireLeases(wire.getExpireLeases().getLimit());
      case EXPIRE_KEYS -> new Command.ExpireKeys(wire.getExpireKeys().getLimit());
      case EXPIRE_SESSIONS -> new Command.ExpireSessions(wire.getExpireSessions().getLimit());
      case DELETE_DROPPED -> new Command.DeleteDropped(wire.getDeleteDropped().getLimit());
      case EXPIRE_IDEMPOTENCY_KEYS ->
          new Command.ExpireIdempotencyKeys(wire.getExpireIdempotencyKeys().getLimit());
      case MAINTAIN_INDEXES -> new Command.MaintainIndexes(wire.getMaintainIndexes().getLimit());
      case REGISTER_NODE -> ClusterCodec.decode(wire.getRegisterNode());
      case FORGET_NODE ->
          new Command.ForgetNode(wire.getForgetNode().getId(), wire.getForgetNode().getRemoved());
      case RECORD_ELECTION -> ClusterCodec.decode(wire.getRecordElection());
      case DIGEST_MARK -> new Command.DigestMark();
      case CONFIGURE -> ClusterCodec.decode(wire.getConfigure());
      case NOOP -> new Command.Noop();
      case SET_REPLICAS -> new Command.SetReplicas(ClusterCodec.decode(wire.getSetReplicas()));
      case AUTH_CHANGE -> new Command.ChangeAuth(wire.getAuthChange());
      case KIND_NOT_SET ->
          throw new InvalidCommandException(
              "log command is empty or has a type that this version does not support");
    };
  }
}
