package io.quorate.server.request.load;

import com.google.common.base.Ascii;
import io.quorate.proto.v1.LoadFigures;
import io.quorate.server.api.RequestException;
import io.quorate.server.logging.Redactor;

/** The figures by which load can be ranked. */
public enum Measure {
  REQUESTS,
  BYTES,
  TIME;

  /** Returns the measure that a request sorts by. */
  public static Measure parse(String sort) {
    return switch (sort) {
      case "", "requests" -> REQUESTS;
      case "bytes" -> BYTES;
      case "time" -> TIME;
      default ->
          throw RequestException.invalid(
              "sort must be requests, bytes or time; found "
                  + Redactor.quote(Ascii.truncate(sort, 64, "...")));
    };
  }

  public long of(LoadFigures load) {
    return switch (this) {
      case REQUESTS -> load.getRequests();
      case BYTES -> load.getBytes();
      case TIME -> load.getExecutionMicros();
    };
  }
}
