package io.quorate.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerCommandTest {
  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '"',
      value = {
        "-o json server, `server` must be the first argument",
        "--timeout=1s server, `server` must be the first argument",
        "--config n1.yaml server, --config must come after 'server'",
        "--config=n1.yaml config explain, --config=n1.yaml must come after 'explain'"
      })
  void rejectsAnOptionBeforeTheCommand(String line, String expected) {
    var output = new ByteArrayOutputStream();
    var stream = new PrintStream(output, true, UTF_8);
    var terminal = new Terminal(InputStream.nullInputStream(), stream, stream, Map.of(), false);

    assertEquals(ExitCode.USAGE, Main.run(terminal, line.split(" ", -1)));
    var message = output.toString(UTF_8);
    assertTrue(message.contains(expected), message);
  }
}
