package io.quorate.server.http.v1;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.server.http.route.CallOptions;
import io.quorate.server.http.route.JsonFields;
import org.jspecify.annotations.Nullable;

/**
 * The {@code header} field of every read under {@code /v1}, which reports how fresh the data is.
 */
public record ReadHeader(
    @JsonPropertyDescription("the name of the node that served the read") String node,
    @JsonPropertyDescription("the role of that node") String role,
    long epoch,
    long term,
    long appliedIndex,
    @JsonPropertyDescription(
            "how the node confirmed that its data is fresh: read_index, lease, token, bounded or"
                + " local")
        String method,
    @JsonPropertyDescription("an upper bound on the age of the data; absent if none is known")
        @Nullable Long stalenessMs,
    @JsonPropertyDescription("the revision of the last write in the state that was read")
        String revision,
    @JsonPropertyDescription("a token with which a later read sees at least the same state")
        String token) {

  static ReadHeader of(ReadReply reply) {
    ResponseHeader header = reply.getHeader();
    return new ReadHeader(
        header.getNode(),
        header.getRole(),
        header.getEpoch(),
        header.getTerm(),
        header.getAppliedIndex(),
        header.getMethod(),
        header.getStalenessMs() < 0 ? null : header.getStalenessMs(),
        JsonFields.unsigned(header.getRevision()),
        CallOptions.formatToken(header.getToken()));
  }
}
