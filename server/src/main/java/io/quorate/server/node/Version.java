package io.quorate.server.node;

import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;

/** The version of this build: the release number, followed by the commit ID if it is known. */
public final class Version {
  public static final String TEXT = read();

  private Version() {}

  private static String read() {
    Properties git = new Properties();
    try (InputStream file = Version.class.getResourceAsStream("/git.properties")) {
      if (file != null) {
        git.load(file);
      }
    } catch (IOException e) {
      // The version is informational, so treat an unreadable git.properties like a missing one, as
      // in a build from a source archive.
    }
    String release = git.getProperty("git.build.version", "unknown");
    String commit = git.getProperty("git.commit.id.abbrev", "");
    return commit.isEmpty() ? release : release + "+" + commit;
  }
}
