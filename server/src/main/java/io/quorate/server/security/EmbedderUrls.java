package io.quorate.server.security;

import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Hides the URLs of embedders, which may contain secrets, from all but cluster administrators. */
public final class EmbedderUrls {
  /** The text that replaces a hidden URL. */
  public static final String HIDDEN = "(hidden)";

  private EmbedderUrls() {}

  static Collection hide(Collection collection) {
    return collection.hasEmbedder()
        ? collection.toBuilder()
            .setEmbedder(collection.getEmbedder().toBuilder().setUrl(HIDDEN))
            .build()
        : collection;
  }

  /**
   * Checks the reply to any write, because a retry returns the result of the original operation.
   */
  static CompletableFuture<WriteReply> hide(CompletableFuture<WriteReply> write) {
    return write.handle((reply, failure) -> {
      if (failure == null) {
        return hide(reply);
      }
      Throwable cause = ExceptionCauses.of(failure);
      throw cause instanceof RequestException e && e.error().hasWrite()
          ? new RequestException(e.error().toBuilder().setWrite(hide(e.error().getWrite())).build())
          : new CompletionException(cause);
    });
  }

  private static WriteReply hide(WriteReply reply) {
    OperationResult result = reply.getResult();
    if (!result.hasCollection() && !result.getResolve().getResult().hasCollection()) {
      return reply;
    }
    WriteReply.Builder hidden = reply.toBuilder();
    OperationResult.Builder outer = hidden.getResultBuilder();
    var target =
        (result.hasResolve() ? outer.getResolveBuilder().getResultBuilder() : outer)
            .getCollectionBuilder();
    target.setCollection(hide(target.getCollection()));
    return hidden.build();
  }
}
