package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonArray;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.file.Path;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Date;
import java.util.GregorianCalendar;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class MetadataValuesTest {
  private static void assertStoredAs(Object expected, Object value) {
    assertEquals(expected, Document.of("a").with("f", value).get("f"));
    assertEquals(Filter.eq("f", expected), Filter.eq("f", value));
    assertEquals(Map.of("f", expected), Filter.of(Map.of("f", value)).json());
  }

  private static void assertRejected(Object value) {
    var failure =
        assertThrows(IllegalArgumentException.class, () -> Document.of("a").with("f", value));
    assertTrue(failure.toString().contains("\"f"), failure::toString);
    assertThrows(IllegalArgumentException.class, () -> Filter.in("f", value));
    assertThrows(IllegalArgumentException.class, () -> Filter.of(Map.of("f", value)));
  }

  @Test
  void floatKeepsItsDecimalValue() {
    assertStoredAs(0.1, 0.1f);
    assertStoredAs(List.of(19.99, 0.0, 3.4028235e38), new float[] {19.99f, 0, Float.MAX_VALUE});
    // Before JDK 19, Float.toString formats 1e11f as 9.9999998E10, which must not affect the
    // stored value.
    assertStoredAs(1e11, 1e11f);
  }

  @Test
  void iterableThatIsNotACollectionIsRejected() {
    assertRejected(new JsonArray());
    assertRejected(Path.of("a.txt"));
  }

  @Test
  void commonTypesAreConverted() {
    var uuid = "123e4567-e89b-12d3-a456-426614174000";
    assertStoredAs(uuid, UUID.fromString(uuid));
    assertStoredAs("MONDAY", DayOfWeek.MONDAY);
    assertStoredAs("1970-01-01T00:00:01.000000000Z", Instant.ofEpochSecond(1));
    assertStoredAs("2024-02-29", LocalDate.of(2024, 2, 29));
    assertStoredAs(19.99, new BigDecimal("19.990"));
    assertStoredAs(9007199254740993L, new BigDecimal("9007199254740993.00"));
    assertStoredAs(10L, BigInteger.TEN);
    assertStoredAs(List.of(1L, 2L), new int[] {1, 2});
    assertStoredAs(List.of("x"), Set.of("x"));
    assertEquals(Filter.in("f", 1, 2), Filter.in("f", new int[] {1, 2}));
  }

  @Test
  @SuppressWarnings("JavaUtilDate") // Frameworks still pass dates.
  void timesAreConverted() {
    var time = OffsetDateTime.parse("2024-01-01T01:00+01:00");
    for (var value :
        List.<Object>of(
            time,
            time.toZonedDateTime(),
            Date.from(time.toInstant()),
            GregorianCalendar.from(time.toZonedDateTime()),
            Timestamp.from(time.toInstant()))) {
      assertStoredAs("2024-01-01T00:00:00.000000000Z", value);
    }
    assertStoredAs("2024-01-01T01:00:00.000000000", time.toLocalDateTime());
    assertStoredAs("2024-01-01", java.sql.Date.valueOf("2024-01-01"));
    assertRejected(LocalDateTime.MAX);
  }

  @Test
  void valueThatWouldChangeIsRejected() {
    assertRejected(new BigDecimal("0.12345678901234567890123"));
    assertRejected(new BigDecimal("1e-400"));
    assertRejected(BigInteger.ONE.shiftLeft(64));
    assertRejected(Instant.MAX);
    assertRejected(new byte[] {1});
  }

  @Test
  void valueThatContainsItselfIsRejected() {
    var list = new ArrayList<Object>();
    list.add(list);
    assertRejected(list);
    var map = new HashMap<String, Object>();
    map.put("f", map);
    assertRejected(map);
  }

  @Test
  void nestedMapsAreConvertedAndReadByPath() {
    var document = Document.of("a").with("x", Map.of("y", Map.of("z", 1), "w", List.of(Map.of())));
    assertEquals(Map.of("y", Map.of("z", 1L), "w", List.of(Map.of())), document.get("x"));
    assertEquals(1L, document.get("x.y.z"));
    assertEquals(2L, document.with("x.y.z", 2).get("x.y.z"));
  }

  @Test
  void filterDoesNotChangeWithItsArguments() {
    var keep = new ArrayList<>(List.of("x"));
    var filter = Filter.of(Map.of("f", Map.of("$nin", keep)));
    keep.clear();
    assertEquals(Filter.notIn("f", "x"), filter);
  }

  @Test
  void metadataThatIsNestedTooDeeplyIsReportedByFieldName() {
    var nested = new HashMap<String, Object>();
    nested.put("a", nested);
    var failure =
        assertThrows(IllegalArgumentException.class, () -> Document.of("id").with("a", nested));
    assertTrue(failure.toString().contains("field \"a.a."), failure::toString);
  }
}
