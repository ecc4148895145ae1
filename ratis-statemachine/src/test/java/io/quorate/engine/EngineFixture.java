package io.quorate.engine;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Opens an empty engine before each test and closes it afterward. */
abstract class EngineFixture {
  @TempDir Path directory;
  Driver driver;

  @BeforeEach
  final void openEngine() {
    driver = new Driver(directory);
  }

  @AfterEach
  final void closeEngine() {
    driver.close();
  }
}
