#!/usr/bin/env bash
# Apache Ratis: the call that keeps it from exiting the JVM also removes the application's uncaught-exception handler.
#
# Versions: org.apache.ratis:ratis-common 3.3.0, org.slf4j:slf4j-simple 2.0.17, Java 17 or later.
# Expected: ExitUtils.disableSystemExit(), which a program that embeds Ratis calls so that a port conflict raises an exception,
#   affects only Ratis. The application's default uncaught-exception handler keeps working.
# Observed: loading ExitUtils replaces that handler for the whole process. When an exception ends one of the application's own
#   threads, its handler is no longer called. Ratis logs "Terminating with exit status -1", and the process keeps running.
# Why it matters: a handler that should stop a node after a background thread died never runs, while the log says that the node
#   stopped. Install the handler again after the call, or set one on each thread.
# Output:
#   before: handler called true, "Terminating" logged false
#   after: handler called false, "Terminating" logged true
#   the process is still running
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>2.0.17</version></dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-common</artifactId><version>3.3.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }

cat >Handler.java <<'JAVA'
import java.io.*;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.util.ExitUtils;

public class Handler {
  static final AtomicBoolean called = new AtomicBoolean();
  static final ByteArrayOutputStream printed = new ByteArrayOutputStream();

  static void throwInThread(String label) throws InterruptedException {
    called.set(false);
    printed.reset();
    var thread = new Thread(() -> { throw new IllegalStateException("example"); });
    thread.start();
    thread.join();
    System.out.printf("%s: handler called %s, \"Terminating\" logged %s%n",
        label, called, printed.toString().contains("Terminating with exit status -1"));
  }

  public static void main(String[] arguments) throws Exception {
    System.setErr(new PrintStream(printed, true));
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> called.set(true));
    throwInThread("before");
    ExitUtils.disableSystemExit();
    throwInThread("after");
    System.out.println("the process is still running");
  }
}
JAVA
java -cp 'lib/*' Handler.java | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
before: handler called true, "Terminating" logged false
after: handler called false, "Terminating" logged true
the process is still running
SEEN
