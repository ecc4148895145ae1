package io.quorate.server.http.v1;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.proto.v1.DeleteRange;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.JsonFields;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The fields of a request that select a range of keys, either by a prefix or by its bounds. */
interface KeyRange {
  String START = "the first key of the range";
  String END = "the end of the range, which is excluded; default: no upper bound";

  @Nullable String prefix();

  @Nullable String prefixBase64();

  @Nullable String start();

  @Nullable String startBase64();

  @Nullable String end();

  @Nullable String endBase64();

  /** The bounds of a range. An empty {@code end} means that there is no upper bound. */
  record Bounds(ByteString start, ByteString end) {}

  /** Returns the bounds, which include all keys if no field is given. */
  default Bounds bounds() {
    ByteString prefix = JsonFields.optionalBytes("prefix", prefix(), prefixBase64());
    ByteString start = JsonFields.optionalBytes("start", start(), startBase64());
    ByteString end = JsonFields.optionalBytes("end", end(), endBase64());
    if (prefix == null) {
      return new Bounds(
          Objects.requireNonNullElse(start, ByteString.EMPTY),
          Objects.requireNonNullElse(end, ByteString.EMPTY));
    }
    if (start != null || end != null) {
      throw HttpException.invalid("\"prefix\" cannot be combined with \"start\" or \"end\"");
    }
    return new Bounds(
        prefix, ByteString.copyFrom(Bytes.wrap(prefix.toByteArray()).prefixEnd().array()));
  }

  /**
   * Returns the operation that deletes the range. Empty and missing bounds are rejected, because an
   * unset variable in a script would otherwise delete all keys.
   */
  default DeleteRange.Builder toDelete(@Nullable Integer limit, @Nullable Boolean unbounded) {
    Bounds bounds = bounds();
    if (bounds.start.isEmpty() || "".equals(end()) || "".equals(endBase64())) {
      throw HttpException.invalid(
          "deleting a range requires a \"prefix\" or a \"start\"; these and \"end\" must not be"
              + " empty, because the range would be unbounded");
    }
    // A prefix that consists of 0xff bytes has no upper bound either.
    boolean isPrefix = prefix() != null || prefixBase64() != null;
    return DeleteRange.newBuilder()
        .setStart(bounds.start)
        .setEnd(bounds.end)
        .setUnbounded(bounds.end.isEmpty() && (isPrefix || Boolean.TRUE.equals(unbounded)))
        .setLimit(JsonFields.orZero(limit));
  }
}
