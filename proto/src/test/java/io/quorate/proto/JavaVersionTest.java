package io.quorate.proto;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.DataInputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class JavaVersionTest {
  private static final int JAVA_17 = 61;

  @Test
  void stubsTargetJava17() throws IOException {
    var stub = getClass().getResourceAsStream("/io/quorate/proto/v1/KvGrpc.class");
    try (var file = new DataInputStream(stub)) {
      assertEquals(0xCAFEBABE, file.readInt());
      // Skip the class file's minor version, which precedes the major version.
      file.readUnsignedShort();
      assertEquals(JAVA_17, file.readUnsignedShort());
    }
  }
}
