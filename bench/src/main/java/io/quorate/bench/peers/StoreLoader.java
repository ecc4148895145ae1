package io.quorate.bench.peers;

import java.io.IOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Enumeration;
import java.util.List;
import java.util.ServiceLoader;

/**
 * A child-first class loader for one store's adapter and libraries, whose versions may differ from
 * Quorate's. It delegates to the parent only for classes that the store's jars lack.
 */
final class StoreLoader extends URLClassLoader {
  /**
   * The package prefix of SLF4J, which is always loaded by the parent class loader. Otherwise, the
   * log output of the store's libraries would be lost.
   */
  private static final String LOGGING = "org.slf4j.";

  private StoreLoader(List<Path> jars) throws MalformedURLException {
    super(urls(jars), StoreLoader.class.getClassLoader());
  }

  private static URL[] urls(List<Path> jars) throws MalformedURLException {
    var urls = new URL[jars.size()];
    for (var i = 0; i < urls.length; i++) urls[i] = jars.get(i).toUri().toURL();
    return urls;
  }

  /**
   * Loads the adapter of the named store, which {@code bench/peers} must have built.
   *
   * @throws IOException if the adapter has not been built
   */
  static Peer load(String name) throws IOException {
    var target = Path.of("stores", name, "target").toAbsolutePath();
    var jars = new ArrayList<Path>();
    for (var directory : List.of(target, target.resolve("lib"))) {
      if (!Files.isDirectory(directory)) continue;
      try (var found = Files.newDirectoryStream(directory, "*.jar")) {
        found.forEach(jars::add);
      }
    }
    return ServiceLoader.load(Peer.class, new StoreLoader(jars))
        .findFirst()
        .orElseThrow(
            () -> new IOException("the adapter has not been built; found no jar in " + target));
  }

  /** Hides Quorate's gRPC providers, which do not fit a store's own copy of gRPC. */
  @Override
  public Enumeration<URL> getResources(String name) throws IOException {
    return name.startsWith("META-INF/services/io.grpc.")
        ? findResources(name)
        : super.getResources(name);
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (name.startsWith(LOGGING)) return super.loadClass(name, resolve);
    synchronized (getClassLoadingLock(name)) {
      var loaded = findLoadedClass(name);
      if (loaded != null) return loaded;
      try {
        return findClass(name);
      } catch (ClassNotFoundException e) {
        return super.loadClass(name, resolve);
      }
    }
  }
}
