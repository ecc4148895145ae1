package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.Seeds;
import io.quorate.command.Entry;
import io.quorate.store.StateReplacedException;
import io.quorate.store.StoreOptions;
import io.quorate.testing.TestScale;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a process killed while applying, flushing and compacting leaves a state from which
 * log replay reaches the same digest.
 */
class KillTest {
  private static final int ENTRIES = TestScale.of(300, 1_000, 1_000);
  private static final int KILLS = TestScale.of(1, 3, 3);

  /**
   * Runs the child process. It applies the entries generated from a seed, starting after the stored
   * position, while flushing in the background and printing its progress.
   */
  public static void main(String[] args) {
    Random random = new Random(Long.parseLong(args[1]));
    var entries = new RandomEntries(random);
    try (Engine shadow =
            Engine.open(
                Path.of(args[0] + "-shadow-" + ProcessHandle.current().pid()), StoreOptions.SMALL);
        Engine engine = Engine.open(Path.of(args[0]), StoreOptions.SMALL)) {
      requireClean(engine);
      Thread.ofPlatform().daemon().start(engine::loadHeaders);
      long applied = engine.applied().index();
      System.out.println("open " + applied);
      var flusher = Thread.ofPlatform().daemon().unstarted(() -> flushUntilClosed(engine));
      flusher.start();
      for (int index = 1; index <= Integer.parseInt(args[2]); index++) {
        Entry entry = entries.next();
        // The entry generator needs the result of every earlier entry, including those applied
        // before the restart. A second engine replays all entries to supply these results.
        entries.observe(shadow.apply(1, index, entry));
        if (index > applied) {
          engine.apply(1, index, entry);
        }
      }
      requireClean(engine);
      System.out.println("done " + engine.digest().root() + " " + shadow.digest().root());
    }
  }

  /** Checks the records against the digest. */
  private static void requireClean(Engine engine) {
    try (StateView view = engine.view()) {
      assertTrue(view.scrub().isClean());
    }
  }

  private static void flushUntilClosed(Engine engine) {
    try {
      while (true) {
        System.out.println("durable " + engine.flush().index());
      }
    } catch (StateReplacedException e) {
      // Stop flushing, because the main thread has applied the last entry and closed the engine.
    }
  }

  @Test
  void killedProcessResumesFromItsLastFlush(@TempDir Path directory) {
    Seeds.check(
        1,
        random -> {
          Path state = directory.resolve("state");
          String seed = Long.toString(random.nextLong(1_000_000));
          long durable = -1;
          for (int kills = 0; kills < KILLS; kills++) {
            Process process = start(state, seed);
            try (var out = process.inputReader(StandardCharsets.UTF_8)) {
              String opened = out.readLine();
              assertTrue(opened != null && opened.startsWith("open "), "output: " + opened);
              long applied = Long.parseLong(opened.substring(5));
              assertTrue(
                  applied >= durable,
                  "durable index was " + durable + ", but reopened at " + applied);
              // Read a random number of progress lines, so that the child process is killed at a
              // different point each time.
              String line = opened;
              for (int i = random.nextInt(20); i > 0 && line != null; i--) {
                line = out.readLine();
                durable = Math.max(durable, durable(line));
              }
              // Kill the child through its ProcessHandle, so that its remaining output can still
              // be read.
              process.toHandle().destroyForcibly();
              durable =
                  Math.max(durable, out.lines().mapToLong(KillTest::durable).max().orElse(-1));
            } finally {
              process.destroyForcibly().waitFor();
            }
          }
          Process last = start(state, seed);
          try (var out = last.inputReader(StandardCharsets.UTF_8)) {
            List<String> output = out.lines().toList();
            List<String> done =
                List.of(
                    output.stream()
                        .filter(line -> line.startsWith("done"))
                        .findFirst()
                        .orElse("")
                        .split(" ", -1));
            assertEquals("done", done.getFirst(), () -> "output: " + output);
            assertEquals(done.get(2), done.get(1), "digest");
          } finally {
            last.destroyForcibly().waitFor();
          }
        });
  }

  private static long durable(@Nullable String line) {
    return line != null && line.startsWith("durable ") ? Long.parseLong(line.substring(8)) : -1;
  }

  private static Process start(Path state, String seed) throws IOException {
    return new ProcessBuilder(
            ProcessHandle.current().info().command().orElseThrow(),
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            KillTest.class.getName(),
            state.toString(),
            seed,
            Integer.toString(ENTRIES))
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start();
  }
}
