package io.quorate.cli.data;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Reads key-value pairs from a file, one per line, skipping empty lines. */
record KeyValueFileReader(Path file, LineFormat format) implements KeyValueSource {
  @Override
  public String name() {
    return file.toString();
  }

  @Override
  public Cursor open() throws IOException {
    return new Lines(name(), Files.newInputStream(file), format);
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
