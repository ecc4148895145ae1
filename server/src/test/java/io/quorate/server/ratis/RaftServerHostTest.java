package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.OperationResult.KindCase;
import io.quorate.server.TestOperations;
import io.quorate.server.TestResults;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.storage.state.LocalState;
import io.quorate.server.storage.state.StateMachineResources;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests three nodes that each host two groups in one {@code RaftServer}. */
@Timeout(120)
@Tag("integration")
class RaftServerHostTest {
  private static final UUID UNCHANGED = new UUID(1, 1);
  private static final UUID OLD = new UUID(1, 2);
  private static final UUID NEW = new UUID(1, 3);

  private final List<Node> nodes = new ArrayList<>();

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    for (String name : List.of("a", "b", "c")) {
      nodes.add(new Node(directory.resolve(name), name));
    }
    for (Node node : nodes) {
      node.open(UNCHANGED, "stays");
      node.open(OLD, "replaced");
    }
  }

  @AfterEach
  void stop() {
    nodes.parallelStream().forEach(node -> node.host.close());
  }

  private final class Node {
    private final Path directory;
    private final StandaloneRaftHost host;
    private final Map<UUID, RatisGroup> groups = new HashMap<>();
    private final Map<UUID, LocalState> states = new HashMap<>();

    Node(Path directory, String name) throws IOException {
      this.directory = Files.createDirectories(directory);
      this.host = new StandaloneRaftHost(directory, name, Duration.ofMillis(300));
    }

    synchronized void open(UUID id, String state) throws IOException {
      LocalState local = new LocalState(Runnable::run);
      RatisGroup group =
          host.create(
              GroupSpec.bootstrap(id.toString(), nodes.stream().map(it -> it.host.self).toList()),
              new StateMachineResources(
                  local,
                  () -> Engine.open(directory.resolve(state), StoreOptions.SMALL),
                  new StandaloneRaftHost.NoSnapshots(),
                  false));
      group.start();
      groups.put(id, group);
      states.put(id, local);
    }

    synchronized void replace() throws IOException {
      group(OLD).close();
      groups.remove(OLD);
      Path raft = host.settings.storage();
      Files.move(raft.resolve(OLD.toString()), raft.resolve(NEW.toString()));
      open(NEW, "replaced");
    }

    synchronized RatisGroup group(UUID id) {
      return Objects.requireNonNull(groups.get(id));
    }

    synchronized Optional<RatisGroup> leading(UUID id) {
      return Optional.ofNullable(groups.get(id)).filter(group -> group.leadership().ready());
    }
  }

  /** A client that writes keys sequentially and retries each write until it is acknowledged. */
  private final class Client implements Runnable {
    private final List<UUID> groups;
    private final AtomicBoolean stop = new AtomicBoolean();
    private long written;

    Client(UUID... groups) {
      this.groups = List.of(groups);
    }

    @Override
    public void run() {
      write(new ProposedCommand(0, 0, 0, TestOperations.openSession("client", 7)));
      while (!stop.get()) {
        Bytes key = Bytes.utf8("key/" + ++written);
        AppliedCommand result =
            write(
                new ProposedCommand(
                    7,
                    written,
                    written - 1,
                    TestOperations.put(key, key, TestOperations.ABSENT, 0, false)));
        TestResults.assertKind(KindCase.PUT, result.result());
      }
    }

    private AppliedCommand write(ProposedCommand command) {
      Entry entry = new Entry(1, 1, List.of(command));
      while (true) {
        Optional<RatisGroup> leader =
            groups.stream()
                .flatMap(id -> nodes.stream().flatMap(n -> n.leading(id).stream()))
                .findFirst();
        try {
          if (leader.isPresent()) {
            return leader.get().propose(entry).get(2, TimeUnit.SECONDS).results().getFirst();
          }
          TimeUnit.MILLISECONDS.sleep(1);
        } catch (ExecutionException | TimeoutException unknown) {
          // The outcome is unknown, so retry. The client session deduplicates the command.
        } catch (InterruptedException e) {
          throw new IllegalStateException(e);
        }
      }
    }
  }

  @Test
  void replacesAGroupUnderLoadWithoutAffectingTheOther() throws Exception {
    Client moved = new Client(OLD, NEW);
    Client other = new Client(UNCHANGED);
    var writing = Stream.of(moved, other).map(CompletableFuture::runAsync).toList();
    Awaitility.await().until(() -> moved.written > 20 && other.written > 20);
    long termBefore = term(UNCHANGED);
    for (Node node : nodes) {
      node.replace();
    }
    long before = moved.written;
    Awaitility.await().until(() -> moved.written > before + 20);
    moved.stop.set(true);
    other.stop.set(true);
    for (var writer : writing) {
      writer.get(30, TimeUnit.SECONDS);
    }
    assertEquals(termBefore, term(UNCHANGED), "no election in the other group");
    for (Node node : nodes) {
      awaitOperations(node, NEW, moved.written);
      awaitOperations(node, UNCHANGED, other.written);
    }
  }

  private long term(UUID group) {
    return nodes.getFirst().group(group).leadership().term();
  }

  /**
   * Waits until the node has applied the command that opened the client session, and each of the
   * client's puts exactly once.
   */
  private static void awaitOperations(Node node, UUID group, long puts) {
    Awaitility.await()
        .untilAsserted(() -> {
          try (var view = Objects.requireNonNull(node.states.get(group)).view()) {
            assertEquals(1 + puts, view.operations());
          }
        });
  }

  @Test
  void opensAGroupAfterAnotherFailedToOpen() throws IOException {
    Node node = nodes.getFirst();
    Files.createDirectories(
        node.host.settings.storage().resolve(NEW.toString()).resolve("current"));
    Files.writeString(
        node.host.settings.storage().resolve(NEW.toString()).resolve("current/raft-meta"), "?");
    assertThrows(IOException.class, () -> node.open(NEW, "broken"));
    node.open(new UUID(1, 4), "another");
  }
}
