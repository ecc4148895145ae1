package io.quorate.server.mirror;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.Node;
import io.quorate.server.node.ServerNode;
import io.quorate.server.security.TransportSecurity;
import io.quorate.server.storage.datadir.MirrorPromotionFile;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a mirror and, once that has been promoted, a member on the same ports and data directory.
 * Thread-safe.
 */
public final class PromotableNode implements ServerNode {
  private static final Logger LOG = LoggerFactory.getLogger(PromotableNode.class);

  private final NodeConfig config;
  private volatile ServerNode current;
  private volatile @Nullable String failure;
  private volatile boolean closed;

  @GuardedBy("this")
  private @Nullable Runnable onFatalError;

  private PromotableNode(NodeConfig config, MirrorNode mirror) {
    this.config = config;
    this.current = mirror;
  }

  /** Creates a mirror, or a member if the data directory shows that the mirror was promoted. */
  public static ServerNode create(NodeConfig config) throws IOException {
    if (MirrorPromotionFile.existsIn(config.dataDir())) {
      return member(config);
    }
    var mirror = new MirrorNode(config);
    var node = new PromotableNode(config, mirror);
    mirror.onPromoted(
        () -> NodeThreads.platform().name("quorate-mirror-promotion").start(node::becomeMember));
    return node;
  }

  private static Node member(NodeConfig config) throws IOException {
    NodeConfig promoted = config.isMirror() ? config.asPromotedMirror() : config;
    MirrorConversion.finish(promoted);
    return new Node(promoted);
  }

  private void becomeMember() {
    try {
      Node member;
      synchronized (this) {
        if (closed) {
          return;
        }
        current.close();
        member = member(config);
        current = member;
        if (onFatalError != null) {
          member.ownProcess(onFatalError);
        }
        member.listen();
      }
      member.serve();
    } catch (IOException | InterruptedException | RuntimeException e) {
      fail(e);
    }
  }

  private synchronized void fail(Exception cause) {
    if (closed) {
      return;
    }
    failure = "the promoted mirror cannot start as a member: " + cause.getMessage();
    LOG.error("the promoted mirror cannot start as a member; restart it", cause);
    current.close();
    if (onFatalError != null) {
      onFatalError.run();
    }
  }

  @Override
  public void listen() throws IOException {
    current.listen();
  }

  @Override
  public void serve() throws IOException, InterruptedException {
    current.serve();
  }

  @Override
  public TransportSecurity security() {
    return current.security();
  }

  @Override
  public NodeStatus status() {
    return current.status();
  }

  @Override
  public Optional<String> notReadyReason() {
    return Optional.ofNullable(failure).or(current::notReadyReason);
  }

  @Override
  public Optional<String> retiredReason() {
    return Optional.ofNullable(failure).or(current::retiredReason);
  }

  @Override
  public void reload() {
    current.reload();
  }

  @Override
  public boolean isStopping() {
    return closed;
  }

  @Override
  public synchronized void ownProcess(Runnable callback) {
    onFatalError = callback;
    current.ownProcess(callback);
  }

  @Override
  public synchronized void close() {
    closed = true;
    current.close();
  }
}
