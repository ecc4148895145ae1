package io.quorate.server.http.v1;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.google.protobuf.ByteString;
import io.quorate.proto.v1.Empty;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WatchApi.WatchStream;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.CallOptions;
import io.quorate.server.http.route.HttpConnectionLimit;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.route.Route;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Defines the endpoint for watches, and keeps track of its open streams. Thread-safe. */
public final class WatchRoutes {
  private final Set<WatchEventSource> open = ConcurrentHashMap.newKeySet();

  record Watch(
      @Nullable String key,
      @Nullable String keyBase64,
      @JsonPropertyDescription("an empty prefix matches every key") @Nullable String prefix,
      @Nullable String prefixBase64,
      @Nullable String collection,
      @JsonPropertyDescription("resumes after the event that had this cursor")
          @Nullable String cursor,
      @JsonPropertyDescription("whether to send the current data before the changes")
          @Nullable Boolean snapshot,
      @JsonPropertyDescription("starts after the read or write that returned this token")
          @Nullable String after,
      @JsonPropertyDescription("starts with the changes that have this revision or a higher one")
          @Nullable String startRevision,
      @JsonPropertyDescription("whether to omit values and metadata") @Nullable Boolean keysOnly,
      @JsonPropertyDescription(
              "whether to send each key's previous record; requires watch.previous_values")
          @Nullable Boolean previous) {}

  public List<Route<?, ?>> all() {
    return List.of(
        Route.v1(
                "GET",
                "/v1/watch",
                "watch",
                "streams the changes to a key, a prefix or a collection as server-sent events")
            .read(Watch.class, WatchEventSource.class, this::watch));
  }

  /** Ends all open streams with an error that tells their clients to resume on another node. */
  public void endStreams(String reason) {
    open.forEach(source -> source.fail(RequestException.unavailable(reason)));
  }

  private CompletableFuture<WatchEventSource> watch(Watch fields, ApiCall call) {
    WatchRequest request = toRequest(fields, call);
    call.beginLongRequest(HttpConnectionLimit.LongRequest.WATCH);
    return call.api()
        .watches()
        .watch(request, call.context())
        .thenApply(stream -> register(stream, request.getKeysOnly(), call));
  }

  private WatchEventSource register(WatchStream stream, boolean keysOnly, ApiCall call) {
    var source = new WatchEventSource(stream, call.ticket().openMemory(), keysOnly, open::remove);
    open.add(source);
    call.ticket().onRevoked(source::fail);
    try {
      // If the node stopped serving in the meantime, endStreams has missed this stream.
      var _ = call.api();
    } catch (RequestException e) {
      source.fail(e);
    }
    return source;
  }

  private static WatchRequest toRequest(Watch fields, ApiCall call) {
    ByteString key = JsonFields.optionalBytes("key", fields.key, fields.keyBase64);
    ByteString prefix = JsonFields.optionalBytes("prefix", fields.prefix, fields.prefixBase64);
    if (Stream.of(key, prefix, fields.collection).filter(Objects::nonNull).count() != 1) {
      throw HttpException.invalid(
          "a watch needs exactly one of \"key\", \"prefix\" and \"collection\"");
    }
    WatchRequest.Builder request =
        WatchRequest.newBuilder()
            .setKeysOnly(Boolean.TRUE.equals(fields.keysOnly))
            .setPrevious(Boolean.TRUE.equals(fields.previous));
    if (key != null) {
      request.setKey(key);
    } else if (prefix != null) {
      request.setPrefix(prefix);
    } else if (fields.collection != null) {
      request.setCollection(fields.collection);
    }
    if (call.options().read() != null) {
      request.setOptions(call.options().read());
    }
    return setStart(request, fields, call.requestHeader("Last-Event-ID")).build();
  }

  private static WatchRequest.Builder setStart(
      WatchRequest.Builder request, Watch fields, @Nullable String lastEventId) {
    boolean snapshot = Boolean.TRUE.equals(fields.snapshot);
    long positions =
        Stream.of(fields.cursor, fields.after, fields.startRevision)
            .filter(Objects::nonNull)
            .count();
    if (positions + (snapshot ? 1 : 0) > 1) {
      throw HttpException.invalid(
          "only one of \"cursor\", \"snapshot\", \"after\" and \"start_revision\" may be given");
    }
    // A client that reconnects sends its original URL again, so the header takes precedence.
    String cursor = lastEventId == null || lastEventId.isEmpty() ? fields.cursor : lastEventId;
    if (cursor != null) {
      return request.setCursor(cursor);
    }
    if (fields.after != null) {
      return request.setAfter(CallOptions.parseToken(fields.after));
    }
    if (fields.startRevision != null) {
      return request.setStartRevision(
          JsonFields.parse("start_revision", fields.startRevision, 1, Long.MAX_VALUE));
    }
    return snapshot ? request.setSnapshot(Empty.getDefaultInstance()) : request;
  }
}
