package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.TestOperations;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.ErrorCode;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that members whose JVMs have different default locales compute the same state. */
class LocaleTest {
  @TempDir private Path directory;

  @Test
  void aStoredRejectionDoesNotDependOnTheDigitsOfTheLocale() {
    assertEquals(digestAfterARejection("en-US"), digestAfterARejection("ar-EG"));
  }

  private String digestAfterARejection(String languageTag) {
    Locale original = Locale.getDefault(Locale.Category.FORMAT);
    Locale.setDefault(Locale.Category.FORMAT, Locale.forLanguageTag(languageTag));
    try (var driver = new Driver(directory.resolve(languageTag))) {
      driver.run(
          TestOperations.createCollection(
              Collection.newBuilder().setName("c").setDimension(2).build()));
      var document = Document.newBuilder().setId("d").addVector(1).build();
      var put = TestOperations.putDocuments("c", List.of(document), TestOperations.NONE);
      var result = driver.run(driver.openSession(), 1, 0, put).result();
      assertEquals(ErrorCode.INVALID_ARGUMENT, Driver.reason(result));
      return driver.engine.digest().root();
    } finally {
      Locale.setDefault(Locale.Category.FORMAT, original);
    }
  }
}
