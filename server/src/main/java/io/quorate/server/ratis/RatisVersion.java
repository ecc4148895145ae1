package io.quorate.server.ratis;

import io.quorate.server.api.StartupException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Properties;

/**
 * Refuses a version of Apache Ratis that Quorate was not tested with. The workarounds that make
 * Ratis safe depend on its internals, and could silently stop working with another version.
 */
public final class RatisVersion {
  /** Not taken from the POM, so that an upgrade requires the steps in ratis-workarounds.md. */
  private static final String TESTED = "3.3.1";

  /** An application that embeds a node can override the version of each module separately. */
  private static final List<String> MODULES =
      List.of(
          "ratis-server",
          "ratis-server-api",
          "ratis-grpc",
          "ratis-client",
          "ratis-common",
          "ratis-proto",
          "ratis-metrics-api");

  private RatisVersion() {}

  /** Throws {@link StartupException} unless every module of Ratis has the tested version. */
  public static void check() throws IOException {
    for (String module : MODULES) {
      String found = versionOf(module);
      if (!found.equals(TESTED)) {
        throw new StartupException(
            "the class path has %s %s, but Quorate was tested only with Apache Ratis %s, and could lose data with another version; use org.apache.ratis:%s:%s"
                .formatted(module, found, TESTED, module, TESTED));
      }
    }
  }

  /** Reads Maven's metadata, whose path stays unique to the module if jars are merged. */
  private static String versionOf(String module) throws IOException {
    String resource = "META-INF/maven/org.apache.ratis/" + module + "/pom.properties";
    var metadata = new Properties();
    try (InputStream in = RatisVersion.class.getClassLoader().getResourceAsStream(resource)) {
      if (in != null) {
        metadata.load(in);
      }
    }
    String version = metadata.getProperty("version");
    if (version == null) {
      throw new StartupException(
          "cannot determine the version of %s from the resource %s; Quorate requires Apache Ratis %s, and a repackaged application must keep that file"
              .formatted(module, resource, TESTED));
    }
    return version;
  }
}
