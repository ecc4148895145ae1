package io.quorate.e2e;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.grpc.InsecureChannelCredentials;
import io.quorate.chaos.invariant.NodeProbe;
import io.quorate.chaos.invariant.RaftInvariants;
import io.quorate.embedded.EmbeddedNode;
import io.quorate.embedded.EmbeddedNodeBuilder;
import java.nio.file.Path;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.slf4j.LoggerFactory;

/**
 * Checks {@link RaftInvariants} on plaintext nodes in this JVM. As a JUnit extension, it does so
 * after each test, before the {@code AfterEach} methods stop the nodes. Thread-safe.
 */
public final class InProcessInvariants implements AfterTestExecutionCallback {
  private final RaftInvariants invariants = new RaftInvariants();
  private final Map<Path, NodeProbe> nodes = new ConcurrentSkipListMap<>();
  private final Queue<String> messages = new ConcurrentLinkedQueue<>();
  private final Logger logger = (Logger) LoggerFactory.getLogger("io.quorate.server.ratis");
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          messages.add(event.getFormattedMessage());
        }
      };

  /** Starts recording elections and failed self-checks. */
  public InProcessInvariants() {
    appender.start();
    logger.addAppender(appender);
    logger.setLevel(Level.INFO);
  }

  /** Starts a node in a data directory, and includes it in all later checks. */
  public EmbeddedNode start(EmbeddedNodeBuilder builder, Path dataDirectory) {
    var node = builder.dataDir(dataDirectory).start();
    add(node.name(), dataDirectory, node.address());
    return node;
  }

  /** Includes a node in all later checks, even after it has stopped. */
  public void add(String name, Path dataDirectory, String address) {
    nodes.put(
        dataDirectory,
        NodeProbe.of(name, dataDirectory, address, InsecureChannelCredentials.create()));
  }

  public void check() {
    invariants.check(nodes.values(), messages);
  }

  /** Stops recording, and runs the last check. */
  public void finish() {
    logger.detachAppender(appender);
    check();
  }

  @Override
  public void afterTestExecution(ExtensionContext context) {
    finish();
  }
}
