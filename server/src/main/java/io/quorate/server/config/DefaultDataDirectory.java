package io.quorate.server.config;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the data directory of a node that does not set {@code node.data_dir}. Its name contains the
 * base port of the first start, so that several nodes can share a working directory. That port may
 * change later, for example when a promoted replica gets the primary's configuration.
 */
public final class DefaultDataDirectory {
  static final SettingSource SOURCE = new SettingSource("listen.base_port at the first start");

  private static final String PREFIX = "quorate-";
  private static final Pattern NAME = Pattern.compile(PREFIX + "\\d{1,5}");

  private DefaultDataDirectory() {}

  /**
   * Returns the directory that is named after the base port, unless it is unused and exactly one
   * other directory records this node's gRPC or HTTP address. Two nodes cannot listen on one
   * address, so that directory must be this node's.
   */
  static Path find(Path parent, ResolvedSettings settings) {
    Path named = parent.resolve(PREFIX + settings.get(NetworkSettings.BASE_PORT));
    if (new StoredNodeConfig(named).hasIdentity()) {
      return named;
    }
    List<Path> matching =
        siblings(named).stream().filter(other -> sharesAddress(other, settings)).toList();
    return matching.size() == 1 ? matching.getFirst() : named;
  }

  /** Returns the other default data directories next to the given one, sorted by name. */
  public static List<Path> siblings(Path directory) {
    return siblings(directory, NAME.asMatchPredicate());
  }

  private static List<Path> siblings(Path directory, Predicate<String> named) {
    // The result is null if this user may not list the working directory.
    String[] names = directory.resolveSibling(".").toFile().list();
    return names == null
        ? List.of()
        : Stream.of(names)
            .filter(named)
            .sorted()
            .map(directory::resolveSibling)
            .filter(other -> !other.equals(directory))
            .toList();
  }

  /**
   * Returns the directories of any name, next to the node's own, that record one of its addresses.
   */
  static List<Path> withSameAddress(Path directory, ResolvedSettings settings) {
    return siblings(directory, _ -> true).stream()
        .filter(other -> sharesAddress(other, settings))
        .toList();
  }

  private static boolean sharesAddress(Path directory, ResolvedSettings settings) {
    var stored = new StoredNodeConfig(directory);
    return listensOn(stored.address("grpc"), settings, settings.get(NetworkSettings.GRPC_PORT))
        || listensOn(stored.address("http"), settings, settings.get(NetworkSettings.HTTP_PORT));
  }

  private static boolean listensOn(String address, ResolvedSettings settings, int port) {
    return HostNames.isWildcard(settings.get(NetworkSettings.LISTEN_HOST))
        ? address.endsWith(":" + port)
        : address.equals(HostNames.address(settings.get(NetworkSettings.ADVERTISE_HOST), port));
  }
}
