package io.quorate.server.peer;

import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.util.Locale;
import java.util.UUID;

/**
 * Identifies a node or a backup job that downloads a snapshot.
 *
 * @param id a node ID, or the random ID of a backup job
 * @param witness whether the snapshot must omit the user data. The sender cannot look that up in
 *     its member registry, because the registry may be out of date.
 */
public record SnapshotRequester(Kind kind, String id, boolean witness) {
  /** The purpose of a download. Each has its own access rule, limits and threads. */
  public enum Kind {
    MEMBER,
    MIRROR,
    BACKUP;

    private static final Metadata.Key<String> HEADER =
        Metadata.Key.of("quorate-snapshot-reader", Metadata.ASCII_STRING_MARSHALLER);

    /**
     * Returns the kind that a call claims. It is sent as a header, because access is checked before
     * the request arrives.
     */
    public static Kind of(Metadata headers) {
      return switch (headers.get(HEADER)) {
        case "member" -> MEMBER;
        case "mirror" -> MIRROR;
        case null, default -> BACKUP;
      };
    }

    /** Returns an interceptor that makes a client's calls claim this kind. */
    public ClientInterceptor interceptor() {
      var headers = new Metadata();
      if (this != BACKUP) {
        headers.put(HEADER, toString());
      }
      return MetadataUtils.newAttachHeadersInterceptor(headers);
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public static SnapshotRequester member(String nodeId, boolean witness) {
    return new SnapshotRequester(Kind.MEMBER, nodeId, witness);
  }

  public static SnapshotRequester mirror(String nodeId) {
    return new SnapshotRequester(Kind.MIRROR, nodeId, false);
  }

  /** Returns the identity of a new backup job. */
  public static SnapshotRequester newBackup() {
    return new SnapshotRequester(Kind.BACKUP, UUID.randomUUID().toString(), false);
  }

  @Override
  public String toString() {
    return (witness ? "witness" : kind.toString()) + " " + id;
  }
}
