package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.harness.text.DurationFormat;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.TypeConversionException;

class DurationConverterTest {
  @ParameterizedTest
  @CsvSource({
    "500ms,500",
    "5s,5000",
    "1.5s,1500",
    "1m,60000",
    "2h,7200000",
    "1d,86400000",
    "5S,5000"
  })
  void parsesANumberWithAUnit(String text, long ms) {
    assertEquals(Duration.ofMillis(ms), new DurationConverter().convert(text));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "5", "s", "-5s", "5 s", "5sec", "0s", "0.1ms", "1e3s", "99999999999999s"})
  void rejectsInvalidDurations(String text) {
    assertThrows(TypeConversionException.class, () -> new DurationConverter().convert(text));
  }

  @ParameterizedTest
  @ValueSource(strings = {"500ms", "5s", "1.5s", "90s", "1m", "2h"})
  void roundTripsThroughText(String text) {
    assertEquals(text, DurationFormat.of(new DurationConverter().convert(text)));
  }

  @Test
  void formatsDaysAsHours() {
    assertEquals("48h", DurationFormat.of(Duration.ofDays(2)));
  }
}
