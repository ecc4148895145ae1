package io.quorate.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

/** Converts {@link KeyValue} and {@link Bytes} to and from protobuf. */
public final class KeyValueCodec {
  private KeyValueCodec() {}

  public static io.quorate.proto.v1.KeyValue encode(KeyValue record) {
    var wire = io.quorate.proto.v1.KeyValue.newBuilder();
    if (record.hasTtl()) {
      wire.setTtlMs(Math.max(0, record.ttlMs()));
    }
    return wire.setKey(wire(record.key()))
        .setValue(wire(record.value()))
        .setVersion(record.version())
        .setLeaseId(record.leaseId())
        .setRevision(record.revision())
        .setCreateRevision(record.createRevision())
        .build();
  }

  public static KeyValue decode(io.quorate.proto.v1.KeyValue wire) {
    return new KeyValue(
        bytes(wire.getKey()),
        bytes(wire.getValue()),
        wire.getVersion(),
        wire.getLeaseId(),
        wire.getRevision(),
        wire.getCreateRevision(),
        wire.hasTtlMs() ? wire.getTtlMs() : KeyValue.NO_TTL);
  }

  /** Wraps the bytes without copying them, which is safe because both types are immutable. */
  public static ByteString wire(Bytes bytes) {
    return UnsafeByteOperations.unsafeWrap(bytes.array());
  }

  public static Bytes bytes(ByteString bytes) {
    return Bytes.wrap(bytes.toByteArray());
  }
}
