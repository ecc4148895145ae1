package io.quorate.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class JavaVersionTest {
  private static final int JAVA_17 = 61;

  @Test
  void allClassesTargetJava17() throws IOException, URISyntaxException {
    var root = Path.of(Pem.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    try (var files = Files.walk(root)) {
      var classes = files.filter(file -> file.toString().endsWith(".class")).toList();
      assertTrue(!classes.isEmpty(), root::toString);
      for (var classFile : classes) {
        try (var file = new DataInputStream(Files.newInputStream(classFile))) {
          assertEquals(0xCAFEBABE, file.readInt());
          // Skip the class file's minor version, which precedes the major version.
          file.readUnsignedShort();
          assertEquals(JAVA_17, file.readUnsignedShort(), classFile::toString);
        }
      }
    }
  }
}
