package io.quorate.cli.data;

import com.google.common.io.CountingInputStream;
import io.quorate.cli.CommandFailure;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/** Handles the compression and the character encoding of imported and exported files. */
final class FileEncodings {
  /** Describes unsupported encodings by a pattern for their first bytes, in hexadecimal. */
  private static final Map<String, String> UNSUPPORTED =
      Map.of(
          "28b52ffd.*", "compressed with Zstandard; decompress it with `zstd -d FILE`",
          "fd377a585a00.*", "compressed with xz; decompress it with `xz -dk FILE`",
          "425a683.314159265359", "compressed with bzip2; decompress it with `bzip2 -dk FILE`",
          "04224d18.*", "compressed with LZ4; decompress it with `lz4 -dm FILE`",
          "504b0304.*", "a ZIP archive; extract it with `unzip FILE`, or save a spreadsheet as CSV",
          "(fffe|feff).*", "UTF-16; convert it with `iconv -f UTF-16 -t UTF-8 FILE`");

  private static final int SIGNATURE_BYTES = 10;
  private static final int GZIP_TRAILER_BYTES = 8;
  private static final int MAX_PEEK_CHARS = 8192;

  private FileEncodings() {}

  /** Returns a file name in lowercase, without a suffix that indicates compression. */
  static String uncompressedName(String file) {
    return file.toLowerCase(Locale.ROOT).replaceFirst("\\.(gz|zst|xz|bz2|lz4|zip)$", "");
  }

  /** Decompresses a stream if it starts with a gzip header, and rejects other known encodings. */
  static InputStream decompress(String name, InputStream stream) throws IOException {
    var in = new PushbackInputStream(stream, SIGNATURE_BYTES);
    var start = in.readNBytes(SIGNATURE_BYTES);
    in.unread(start);
    var signature = HexFormat.of().formatHex(start);
    UNSUPPORTED.forEach((pattern, advice) -> {
      if (signature.matches(pattern)) throw CommandFailure.usage(name + " is " + advice);
    });
    if (!signature.startsWith("1f8b")) return in;
    var compressed = new CountingInputStream(in);
    try {
      return new GZIPInputStream(compressed, 1 << 16) {
        private long bufferEnd;

        @Override
        protected void fill() throws IOException {
          super.fill();
          bufferEnd = compressed.getCount();
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
          try {
            var count = super.read(bytes, offset, length);
            // The JDK treats an invalid header of a later member as the end of the input.
            if (eos && inf.getRemaining() + compressed.getCount() - bufferEnd > GZIP_TRAILER_BYTES)
              throw new ZipException("data follows the last valid member");
            return count;
          } catch (EOFException | ZipException e) {
            throw invalidGzip(name, e);
          }
        }
      };
    } catch (EOFException | ZipException e) {
      throw invalidGzip(name, e);
    }
  }

  private static CommandFailure invalidGzip(String name, IOException e) {
    return CommandFailure.usage(
        e instanceof EOFException
            ? name + ": the gzip data is truncated"
            : name
                + ": the gzip data is damaged, so earlier rows may be wrong; import an intact copy"
                + " from the start instead of resuming");
  }

  /** Returns a reader that skips a byte order mark, and fails on invalid UTF-8. */
  static BufferedReader utf8(InputStream stream) throws IOException {
    var in = new PushbackInputStream(stream, 3);
    var start = in.readNBytes(3);
    if (!HexFormat.of().formatHex(start).equals("efbbbf")) in.unread(start);
    return new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8.newDecoder()));
  }

  /** Returns the next matching character without consuming any input, or -1 if none is near. */
  static int peek(BufferedReader in, IntPredicate matches) throws IOException {
    in.mark(MAX_PEEK_CHARS);
    var next = in.read();
    for (var i = 1; i < MAX_PEEK_CHARS && next >= 0 && !matches.test(next); i++) next = in.read();
    in.reset();
    return matches.test(next) ? next : -1;
  }
}
