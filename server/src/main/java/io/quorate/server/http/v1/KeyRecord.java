package io.quorate.server.http.v1;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.quorate.proto.v1.KeyValue;
import io.quorate.server.http.route.JsonFields;
import org.jspecify.annotations.Nullable;

/** The JSON form of a stored key. */
public record KeyRecord(
    @Nullable String key,
    @JsonPropertyDescription("replaces key if the key is not valid UTF-8")
        @Nullable String keyBase64,
    @Nullable String value,
    @JsonPropertyDescription("replaces value if the value is not valid UTF-8")
        @Nullable String valueBase64,
    @JsonPropertyDescription("the size of the value; only in a list with keys_only")
        @Nullable Integer valueBytes,
    @JsonPropertyDescription("the revision of the last write to the key") String revision,
    @JsonPropertyDescription("the revision of the write that created the key")
        String createRevision,
    @JsonPropertyDescription("the number of puts since the key was created") long version,
    @JsonPropertyDescription("the ID of the key's lease; absent if it has none")
        @Nullable String leaseId,
    @JsonPropertyDescription("the remaining time to live; absent if the key has none")
        @Nullable Long ttlMs) {

  public static KeyRecord of(KeyValue kv) {
    return of(kv, true);
  }

  public static KeyRecord of(KeyValue kv, boolean withValue) {
    return new KeyRecord(
        JsonFields.text(kv.getKey()),
        JsonFields.base64(kv.getKey()),
        withValue ? JsonFields.text(kv.getValue()) : null,
        withValue ? JsonFields.base64(kv.getValue()) : null,
        kv.hasValueBytes() ? kv.getValueBytes() : null,
        JsonFields.unsigned(kv.getRevision()),
        JsonFields.unsigned(kv.getCreateRevision()),
        kv.getVersion(),
        JsonFields.unsignedUnlessZero(kv.getLeaseId()),
        kv.hasTtlMs() ? kv.getTtlMs() : null);
  }
}
