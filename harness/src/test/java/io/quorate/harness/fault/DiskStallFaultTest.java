package io.quorate.harness.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.harness.fault.DiskStallFault.MountInfo;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the safety checks that decide whether a file system may be frozen. */
class DiskStallFaultTest {
  private static final List<Path> DATA =
      List.of(Path.of("/c/n1/data"), Path.of("/c/n2/data"), Path.of("/c/n3/data"));

  private static String unsafeReason(String... mounts) {
    var lines = new java.util.ArrayList<>(List.of("21 1 254:0 / / rw - ext4 /dev/vda rw"));
    lines.addAll(List.of(mounts));
    return DiskStallFault.unsafeReason(
            "n2", DATA.get(1), DATA, List.of(Path.of("/c")), MountInfo.parse(lines))
        .orElse("");
  }

  @Test
  void rejectsTheRootFileSystem() {
    assertTrue(unsafeReason().contains("root file system"), unsafeReason());
    var bind = "30 21 254:0 /elsewhere /c/n2/data rw - ext4 /dev/vda rw";
    assertTrue(unsafeReason(bind).contains("root file system"), unsafeReason(bind));
  }

  @Test
  void rejectsAFileSystemSharedWithAnotherNode() {
    var shared = "30 21 7:0 / /c rw - ext4 /dev/loop0 rw";
    assertTrue(unsafeReason(shared).contains("of another node"), unsafeReason(shared));
    var same =
        unsafeReason(
            "30 21 7:0 / /c/n2/data rw - ext4 /dev/loop0 rw",
            "31 21 7:0 / /c/n3/data rw - ext4 /dev/loop0 rw");
    assertTrue(same.contains("/c/n3/data of another node"), same);
  }

  @Test
  void rejectsAFileSystemThatTheDrillNeeds() {
    var needed =
        unsafeReason(
            "30 21 7:0 / /c rw - ext4 /dev/loop0 rw",
            "31 30 7:1 / /c/n1/data rw - ext4 /dev/loop1 rw",
            "32 30 7:2 / /c/n3/data rw - ext4 /dev/loop2 rw");
    assertTrue(needed.contains("must remain writable"), needed);
  }

  @Test
  void rejectsAnUnsupportedFileSystemType() {
    var memory = unsafeReason("30 21 0:40 / /c/n2/data rw shared:5 - tmpfs none rw");
    assertTrue(memory.contains("type tmpfs"), memory);
  }

  @Test
  void acceptsADedicatedFileSystem() {
    assertEquals("", unsafeReason("30 21 7:0 / /c/n2/data rw shared:5 - ext4 /dev/loop0 rw"));
  }

  @Test
  void usesTheTopmostOfStackedMounts() {
    var stacked =
        unsafeReason(
            "30 21 7:0 / /c/n2/data rw - ext4 /dev/loop0 rw",
            "31 30 0:41 / /c/n2/data rw - tmpfs none rw");
    assertTrue(stacked.contains("type tmpfs"), stacked);
  }
}
