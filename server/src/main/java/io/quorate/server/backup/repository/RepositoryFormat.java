package io.quorate.server.backup.repository;

import io.quorate.server.api.RequestException;
import io.quorate.server.storage.datadir.FormatMarker;
import java.io.IOException;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Checks and writes the {@link FormatMarker} of a repository. The marker is never encrypted, so
 * that the format can be checked without the key.
 */
public final class RepositoryFormat {
  /**
   * The names that only Quorate writes. Other files do not count as data, because a repository may
   * share its directory or prefix with them.
   */
  private static final Pattern DATA =
      Pattern.compile(
          "(backups|catalog)/[0-9-]+\\.[0-9a-f]{16}\\.json|log/[0-9a-f]{8}-[0-9a-f-]{27}/");

  private RepositoryFormat() {}

  /**
   * Checks that the repository is new or has a supported format. Writes nothing.
   *
   * @throws RequestException REFUSED if it has another format
   */
  public static void check(Repository repository) throws IOException {
    Repository stored = repository.withoutKey();
    if (!stored.contains(FormatMarker.NAME)) {
      if (!hasData(stored)) {
        return;
      }
      // Another process may have written the marker and its first data in the meantime.
      if (!stored.contains(FormatMarker.NAME)) {
        throw RequestException.refused(FormatMarker.REPOSITORY.missing(stored));
      }
    }
    Optional<String> refusal =
        FormatMarker.REPOSITORY.refusal(stored, stored.read(FormatMarker.NAME));
    if (refusal.isPresent()) {
      throw RequestException.refused(refusal.get());
    }
  }

  /**
   * Writes the marker unless it exists. Call this before each backup or archive segment, because an
   * operator may have emptied the repository since it passed {@link #check}.
   */
  public static void mark(Repository repository) throws IOException {
    Repository stored = repository.withoutKey();
    if (!stored.contains(FormatMarker.NAME)) {
      stored.write(FormatMarker.NAME, FormatMarker.REPOSITORY.content());
    }
  }

  private static boolean hasData(Repository stored) throws IOException {
    var isData = DATA.asMatchPredicate();
    return stored.list("catalog/").keySet().stream().anyMatch(isData)
        || stored.list("backups/").keySet().stream().anyMatch(isData)
        || stored.directories(ArchiveStore.PREFIX).stream().anyMatch(isData);
  }
}
