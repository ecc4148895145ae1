package io.quorate.consumer;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Builds the example application of the recipes guide, and runs its own tests. */
class WorkQueueExampleIT {
  @Test
  @Timeout(300)
  void itsFailoverTestPasses(@TempDir Path directory) throws Exception {
    Path pom = Path.of("../../examples/work-queue/pom.xml").toRealPath();
    Programs.maven(
        directory, "--file=" + pom, "-DfailIfNoTests", "-DargLine=-XX:TieredStopAtLevel=1", "test");
  }
}
