package io.quorate.server.storage.datadir;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file {@code FORMAT}, which identifies a data directory or a backup repository and the version
 * of its layout. It is written before any data, so data without it comes from a development build.
 * The format numbers in other files cannot show that, because development builds used them too.
 */
public enum FormatMarker {
  DATA_DIRECTORY("data directory", "quorate-data-directory", 6),
  REPOSITORY("backup repository", "quorate-backup-repository", 6);

  public static final String NAME = "FORMAT";

  private final String description;
  private final String label;
  private final int version;

  FormatMarker(String description, String label, int version) {
    this.description = description;
    this.label = label;
    this.version = version;
  }

  public byte[] content() {
    return (label + " " + version + "\n").getBytes(StandardCharsets.US_ASCII);
  }

  /** Returns why a location that has data but no marker is refused. */
  public String missing(Object location) {
    return "%s %s has data but no %s file, so a development build of Quorate wrote it, and this version cannot read it. Nothing was changed. Use an empty location; to keep the data, export it with that build and import it into a new cluster. If this is a copy of a location that has the file, copy the file too"
        .formatted(description, location, NAME);
  }

  /** Returns why a location with the given marker is refused, or empty if it is usable. */
  public Optional<String> refusal(Object location, byte[] stored) {
    // A later version may add lines.
    Matcher line =
        Pattern.compile(label + " ([1-9][0-9]{0,8})\\b")
            .matcher(new String(stored, StandardCharsets.US_ASCII));
    if (!line.lookingAt()) {
      return Optional.of(
          "%s is not a %s, or its %s file is damaged: the file does not start with \"%s\" and a version. Check the location"
              .formatted(location, description, NAME, label));
    }
    int found = Integer.parseInt(line.group(1));
    if (found < version) {
      // Only prerelease builds wrote lower numbers. The number of a release must stay readable.
      return Optional.of(
          "%s %s has format %d, but this version supports only format %d. A prerelease build of Quorate wrote it, and it cannot be upgraded. Nothing was changed. Use an empty location; to keep the data, export it with that build and import it into a new cluster"
              .formatted(description, location, found, version));
    }
    return found == version
        ? Optional.empty()
        : Optional.of(
            "%s %s has format %d, but this version supports only format %d. Nothing was changed. Use the newer version of Quorate that wrote it"
                .formatted(description, location, found, version));
  }
}
