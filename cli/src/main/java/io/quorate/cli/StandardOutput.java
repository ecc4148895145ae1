package io.quorate.cli;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** A UTF-8 print stream that keeps the cause of a failed write, which its superclass discards. */
public final class StandardOutput extends PrintStream {
  private volatile @Nullable IOException failure;

  public StandardOutput(OutputStream target) {
    super(target, false, StandardCharsets.UTF_8);
    out =
        new FilterOutputStream(target) {
          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            try {
              target.write(bytes, offset, length);
            } catch (IOException e) {
              failure = e;
              throw e;
            }
          }
        };
  }

  @Nullable IOException failure() {
    return failure;
  }
}
