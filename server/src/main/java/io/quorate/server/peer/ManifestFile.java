package io.quorate.server.peer;

import java.util.regex.Pattern;

/**
 * Describes one file of a snapshot.
 *
 * @param name the file name, which must have no directory part because it is received from the
 *     network and used in a path
 * @param sizeBytes the size of the file
 * @param crc32c the checksum of the entire file
 */
public record ManifestFile(String name, long sizeBytes, int crc32c) {
  private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9._-]{0,199}");

  public ManifestFile {
    if (!PLAIN.matcher(name).matches()) {
      throw new IllegalArgumentException("not a plain file name: \"" + name + "\"");
    }
    if (sizeBytes < 0) {
      throw new IllegalArgumentException(name + " has size " + sizeBytes);
    }
  }
}
