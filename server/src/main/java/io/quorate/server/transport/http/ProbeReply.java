package io.quorate.server.transport.http;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** 200, or 503 with the reason. */
sealed interface ProbeReply extends HttpReply.WithStatus {
  @Nullable String reason();

  @Override
  default int status() {
    return reason() == null ? 200 : 503;
  }

  record Live(boolean live, @Nullable String reason) implements ProbeReply {
    static Live of(Optional<String> whyNot) {
      return new Live(whyNot.isEmpty(), whyNot.orElse(null));
    }
  }

  record Ready(boolean ready, @Nullable String reason) implements ProbeReply {
    static Ready of(Optional<String> whyNot) {
      return new Ready(whyNot.isEmpty(), whyNot.orElse(null));
    }
  }

  record Writable(boolean writable, @Nullable String reason) implements ProbeReply {
    static Writable of(Optional<String> whyNot) {
      return new Writable(whyNot.isEmpty(), whyNot.orElse(null));
    }
  }
}
