package io.quorate.cli.data;

import io.quorate.cli.Terminal;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that select the input of {@code kv import} and {@code kv verify}. */
final class KeyValueSourceOptions {
  private static final Path STDIN = Path.of("-");

  @Parameters(
      arity = "0..1",
      paramLabel = "FILE",
      description =
          "Input file, or - for stdin. Accepts TSV (KEY, tab, VALUE, with the escapes \\t \\n"
              + " \\r"
              + " \\\\ \\xNN) or JSONL ({\"key\",\"value\"} or {\"key_base64\",\"value_base64\"})."
              + " A time to live is a third column ttl_ms=N, or the field \"ttl_ms\"."
              + " The input may be compressed with gzip.")
  private @Nullable Path file;

  @Option(
      names = "--jrt",
      description = "Uses the class files of the running JDK, about 30,000 keys, instead of FILE.")
  private boolean jrt;

  @Option(
      names = "--prefix",
      paramLabel = "P",
      description = "With --jrt, the prefix to add to every key.")
  private String prefix = "";

  @Option(
      names = "--format",
      paramLabel = "tsv|jsonl",
      description = "Input format (default: jsonl for .jsonl and .ndjson files, otherwise tsv).")
  private LineFormat.@Nullable Name format;

  @Option(names = "--base64", description = "Decodes the keys and values of a TSV file as base64.")
  private boolean base64;

  /** Returns the input file, or empty if the input is stdin or {@code --jrt}. */
  Optional<Path> file() {
    return Optional.ofNullable(file).filter(path -> !path.equals(STDIN));
  }

  /**
   * Returns the selected input.
   *
   * @throws IllegalArgumentException if the arguments do not select exactly one input
   */
  KeyValueSource pairs(Terminal terminal) {
    if (jrt == (file != null)) throw new IllegalArgumentException("specify either FILE or --jrt");
    if (file == null) return new JdkClassFileSource(prefix);
    if (!prefix.isEmpty()) throw new IllegalArgumentException("--prefix requires --jrt");
    var lines = LineFormat.of(file.toString(), format, base64);
    return file.equals(STDIN)
        ? new StreamPairs(terminal.in(), lines)
        : new KeyValueFileReader(file, lines);
  }

  /** Reads key-value pairs from stdin. The pairs can be read only once. */
  private record StreamPairs(InputStream in, LineFormat format) implements KeyValueSource {
    @Override
    public String name() {
      return "stdin";
    }

    @Override
    public Cursor open() throws IOException {
      return new KeyValueFileReader.Lines(name(), FileEncodings.decompress(name(), in), format);
    }
  }

  /** Reads key-value pairs from a file, one per line, skipping empty lines. */
  record KeyValueFileReader(Path file, LineFormat format) implements KeyValueSource {
    @Override
    public String name() {
      return file.toString();
    }

    @Override
    public Cursor open() throws IOException {
      var in = Files.newInputStream(file);
      try {
        return new Lines(name(), FileEncodings.decompress(name(), in), format);
      } catch (IOException | RuntimeException e) {
        in.close();
        throw e;
      }
    }

    /** A cursor that parses the lines of any input stream. */
    static final class Lines implements Cursor {
      private final String name;
      private final BufferedReader reader;
      private final LineFormat format;
      private long number;

      Lines(String name, InputStream in, LineFormat format) {
        this.name = name;
        this.format = format;
        // Pass an explicit decoder so that invalid UTF-8 causes an error instead of being replaced.
        reader = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8.newDecoder()));
      }

      @Override
      public Optional<Pair> next() throws IOException {
        try {
          for (var line = reader.readLine(); line != null; line = reader.readLine()) {
            number++;
            if (!line.isEmpty()) return Optional.of(format.read(name, number, line));
          }
          return Optional.empty();
        } catch (CharacterCodingException e) {
          throw LineFormat.malformed(name, number + 1, "this line or a later one is not UTF-8");
        }
      }

      @Override
      public void close() throws IOException {
        reader.close();
      }
    }
  }
}
