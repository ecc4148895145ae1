package io.quorate.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Keeps root from writing to another user's data directory or backup repository. The command would
 * succeed, but the nodes would later fail on the files that it had created.
 */
public final class DirectoryOwner {
  private DirectoryOwner() {}

  /** Refuses the command if it runs as root and could write to another user's directory. */
  public static void check(Path directory) throws IOException {
    if (!"root".equals(System.getProperty("user.name")) || !Files.isWritable(directory)) return;
    var owner = Files.getOwner(directory).getName();
    if (!owner.equals("root")) {
      throw CommandFailure.refused(
          "%s belongs to user %s, who could not use the files that root would create in it; run this command with `sudo -u %2$s`"
              .formatted(directory, owner));
    }
  }
}
