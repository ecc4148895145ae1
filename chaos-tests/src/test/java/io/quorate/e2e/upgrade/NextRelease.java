package io.quorate.e2e.upgrade;

import io.quorate.client.QuorateClient;
import io.quorate.command.Entry;
import io.quorate.e2e.TestBackups;
import io.quorate.embedded.Quorate;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.instruction.ConstantInstruction;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.BiFunction;

/**
 * A release that exists only in tests: a second copy of this build's classes and libraries, in
 * which {@link Entry#VERSION}, and with it the newest state format, is one higher. Its nodes run in
 * this JVM, next to those of this build.
 */
class NextRelease extends URLClassLoader {
  /** RocksDB's native library can be loaded only once, and all nodes write to the same log. */
  private static final List<String> SHARED = List.of("org.rocksdb.", "org.slf4j.", "ch.qos.");

  /** Starts a node of the release that loaded this class. Only JDK types cross the boundary. */
  public static final class Launcher
      implements BiFunction<Path, Map<String, String>, AutoCloseable> {
    @Override
    public AutoCloseable apply(Path dataDir, Map<String, String> settings) {
      var node = Quorate.embedded().dataDir(dataDir);
      settings.forEach(node::set);
      return node.start();
    }
  }

  /**
   * Backs up a cluster with the release that loaded this class, and returns the backup's format.
   */
  public record Backup(String endpoint, Path repository) implements Callable<Integer> {
    @Override
    public Integer call() throws IOException, InterruptedException {
      try (var client = QuorateClient.builder().endpoints(endpoint).build()) {
        return TestBackups.create(client, repository).stateFormat();
      }
    }
  }

  NextRelease() throws IOException {
    super("next-release", classPath(), getPlatformClassLoader());
  }

  private static URL[] classPath() throws IOException {
    var urls = new ArrayList<URL>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (!entry.isEmpty()) urls.add(Path.of(entry).toUri().toURL());
    }
    return urls.toArray(URL[]::new);
  }

  @SuppressWarnings("unchecked") // The other copy of Launcher implements the same interface.
  AutoCloseable start(Path dataDir, Map<String, String> settings) throws Exception {
    Object launcher = loadClass(Launcher.class.getName()).getConstructor().newInstance();
    return call(() ->
        ((BiFunction<Path, Map<String, String>, AutoCloseable>) launcher).apply(dataDir, settings));
  }

  int backUp(String endpoint, Path repository) throws Exception {
    var constructor = loadClass(Backup.class.getName()).getConstructor(String.class, Path.class);
    return (Integer) call((Callable<?>) constructor.newInstance(endpoint, repository));
  }

  private <T> T call(Callable<T> task) throws Exception {
    // Libraries find their plugins through this loader, and the node's threads inherit it.
    ClassLoader original = Thread.currentThread().getContextClassLoader();
    Thread.currentThread().setContextClassLoader(this);
    try {
      return task.call();
    } finally {
      Thread.currentThread().setContextClassLoader(original);
    }
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    if (SHARED.stream().anyMatch(name::startsWith)) {
      return NextRelease.class.getClassLoader().loadClass(name);
    }
    if (!name.equals(Entry.class.getName())) {
      return super.findClass(name);
    }
    try (InputStream in = Objects.requireNonNull(Entry.class.getResourceAsStream("Entry.class"))) {
      byte[] patched = withNextVersion(in.readAllBytes());
      return defineClass(name, patched, 0, patched.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  private static byte[] withNextVersion(byte[] entryClass) {
    return ClassFile.of()
        .transformClass(
            ClassFile.of().parse(entryClass),
            ClassTransform.transformingMethodBodies(
                method -> method.methodName().equalsString("latestVersion"),
                (code, element) -> {
                  if (element instanceof ConstantInstruction) {
                    code.loadConstant(Entry.VERSION + 1);
                  } else {
                    code.with(element);
                  }
                }));
  }
}
