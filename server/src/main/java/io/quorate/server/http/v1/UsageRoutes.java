package io.quorate.server.http.v1;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.google.protobuf.ByteString;
import io.quorate.proto.v1.PrefixUsage;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.Usage;
import io.quorate.proto.v1.UsageRequest;
import io.quorate.server.api.InRange;
import io.quorate.server.api.ReadApi;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.route.Route;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Defines the endpoints that measure keys and documents. */
public final class UsageRoutes {
  private UsageRoutes() {}

  record GetUsage(
      @Nullable String prefix,
      @Nullable String prefixBase64,
      @JsonPropertyDescription("measures this collection's documents, by ID, instead of keys")
          @Nullable String collection,
      @JsonPropertyDescription("the characters at which a prefix can end; default: /:")
          @Nullable String delimiters,
      @JsonPropertyDescription("the number of levels below the prefix; default and maximum: 16")
          @InRange(max = ReadApi.MAX_USAGE_DEPTH)
          @Nullable Integer depth,
      @JsonPropertyDescription("the maximum number of prefixes, up to 100; default: 20")
          @InRange(max = ReadApi.MAX_USAGE_PREFIXES)
          @Nullable Integer limit,
      @JsonPropertyDescription("next_page from the previous response") @Nullable String page) {}

  public record UsageResponse(
      long count,
      @JsonPropertyDescription("the size before compression") long bytes,
      @JsonPropertyDescription("the largest prefixes, each of which includes the longer ones")
          List<PrefixUsage> prefixes,
      @JsonPropertyDescription(
              "present while the figures are incomplete; each page includes the earlier ones")
          @Nullable String nextPage,
      ReadHeader header) {
    public static UsageResponse of(ReadReply reply) {
      Usage usage = reply.getUsage();
      return new UsageResponse(
          usage.getCount(),
          usage.getBytes(),
          usage.getPrefixesList(),
          JsonFields.pageToken(usage.getNextPage()),
          ReadHeader.of(reply));
    }
  }

  public static List<Route<?, ?>> all() {
    return List.of(
        Route.v1("GET", "/v1/usage", "getUsage", "returns the count and size of keys by prefix")
            .read(GetUsage.class, UsageResponse.class, UsageRoutes::get),
        Route.v1(
                "POST",
                "/v1/usage",
                "queryUsage",
                "is getUsage for a page token that is too long for a URL")
            .read(GetUsage.class, UsageResponse.class, UsageRoutes::get));
  }

  private static CompletableFuture<UsageResponse> get(GetUsage fields, ApiCall call) {
    ByteString prefix = JsonFields.optionalBytes("prefix", fields.prefix, fields.prefixBase64);
    var usage =
        UsageRequest.newBuilder()
            .setPrefix(Objects.requireNonNullElse(prefix, ByteString.EMPTY))
            .setCollection(JsonFields.orEmpty(fields.collection))
            .setDelimiters(JsonFields.orEmpty(fields.delimiters))
            .setDepth(JsonFields.orZero(fields.depth))
            .setLimit(JsonFields.orZero(fields.limit))
            .setPage(JsonFields.decodeBase64("page", JsonFields.orEmpty(fields.page)));
    return call.read(ReadRequest.newBuilder().setUsage(usage)).thenApply(UsageResponse::of);
  }
}
