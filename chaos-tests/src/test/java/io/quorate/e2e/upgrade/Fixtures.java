package io.quorate.e2e.upgrade;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.zip.ZipInputStream;

/** The files that one version wrote in each stored format; see {@link FixtureWriter}. */
record Fixtures(String version) {
  private static final Path ROOT = Path.of("fixtures");

  static List<Fixtures> all() {
    try (var entries = Files.list(ROOT)) {
      return entries
          .filter(Files::isDirectory)
          .sorted()
          .map(it -> new Fixtures(it.getFileName().toString()))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns whether the version is not a release, and therefore has no fixtures. */
  boolean isSnapshot() {
    return version.endsWith("-SNAPSHOT");
  }

  Path directory() {
    return ROOT.resolve(version);
  }

  /** Returns a file that must not be changed. */
  Path file(String name) {
    return directory().resolve(name);
  }

  /** Returns a value that the writer obtained from the cluster, such as a token. */
  String value(String name) throws IOException {
    var values = new Properties();
    try (var in = Files.newBufferedReader(file("values.properties"))) {
      values.load(in);
    }
    return Objects.requireNonNull(values.getProperty(name), name);
  }

  /** Unpacks {@code NAME.zip}, and returns the new directory {@code parent/NAME}. */
  Path unpack(String name, Path parent) throws IOException {
    return unzip(name, parent.resolve(name));
  }

  /** Gives the data directory of the member to the cluster's first node, and returns that node. */
  ClusterNode member(Cluster cluster) throws IOException {
    unzip("member", cluster.node(1).data());
    return cluster.node(1);
  }

  /**
   * Adds a mirror with the named data directory, without starting it. It cannot fetch data, and
   * ignores the addresses in its directory.
   */
  ClusterNode isolatedMirror(Cluster cluster, String name) throws IOException {
    var mirror = cluster.addNode(name, "mirror.upstreams=127.0.0.1:1", "mirror.fallback=false");
    unzip(name, mirror.data());
    return mirror;
  }

  private Path unzip(String name, Path target) throws IOException {
    try (var zip = new ZipInputStream(Files.newInputStream(file(name + ".zip")))) {
      for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        var path = target.resolve(entry.getName());
        Files.createDirectories(entry.isDirectory() ? path : path.resolveSibling(""));
        if (!entry.isDirectory()) Files.copy(zip, path);
      }
    }
    return target;
  }

  @Override
  public String toString() {
    return version;
  }
}
