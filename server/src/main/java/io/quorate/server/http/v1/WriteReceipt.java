package io.quorate.server.http.v1;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.http.route.CallOptions;
import io.quorate.server.http.route.JsonFields;
import java.util.List;

/**
 * The fields in the response to every write under {@code /v1}. A response record includes them with
 * a component that is annotated with {@code @JsonUnwrapped}.
 */
public record WriteReceipt(
    @JsonPropertyDescription(
            "the revision of the write, or \"0\" if it changed no key, document or collection")
        String revision,
    @JsonPropertyDescription(
            "the revision of the state right after the write, even if it changed nothing")
        String observedRevision,
    @JsonPropertyDescription("a token with which a read on any node sees this write") String token,
    @JsonPropertyDescription("the names of the nodes that are known to have stored the write")
        List<String> acknowledgedBy) {

  static WriteReceipt of(WriteReply reply) {
    return new WriteReceipt(
        JsonFields.unsigned(reply.getResult().getRevision()),
        JsonFields.unsigned(reply.getResult().getObservedRevision()),
        CallOptions.formatToken(reply.getToken()),
        List.copyOf(reply.getAcknowledgedByList()));
  }
}
