package io.quorate.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.MethodRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class DeterminismTest {
  private static final Pattern NONDETERMINISTIC_API =
      Pattern.compile(
          "java/util/Random|java/time/.*|java/lang/System\\.(nanoTime|currentTimeMillis)");

  private static String name(PoolEntry entry) {
    return switch (entry) {
      case ClassEntry type -> type.asInternalName();
      case MethodRefEntry method ->
          method.owner().asInternalName() + "." + method.name().stringValue();
      default -> "";
    };
  }

  @Test
  void checkersUseNoClockOrRandomness() throws IOException, URISyntaxException {
    var root = Path.of(Checker.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    var found = new ArrayList<String>();
    try (var files = Files.list(root.resolve("io/quorate/checker"))) {
      var classes = files.filter(Files::isRegularFile).toList();
      assertFalse(classes.isEmpty());
      for (var file : classes) {
        for (var entry : ClassFile.of().parse(file).constantPool()) {
          if (NONDETERMINISTIC_API.matcher(name(entry)).matches()) {
            found.add(file.getFileName() + " uses " + name(entry));
          }
        }
      }
    }
    assertEquals(List.of(), found);
  }
}
