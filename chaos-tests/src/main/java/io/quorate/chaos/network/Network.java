package io.quorate.chaos.network;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The links between the nodes of one in-process cluster. Thread-safe. */
public final class Network {
  private record Direction(String from, String to) {}

  private final Map<Direction, Link> links = new ConcurrentHashMap<>();
  private final Map<String, Endpoint> endpoints = new ConcurrentHashMap<>();
  private final Map<String, String> namesById = new ConcurrentHashMap<>();
  private final NameServer names = new NameServer();

  /** Returns the name server, which matters if the nodes have host names. */
  public NameServer names() {
    return names;
  }

  /** Returns the link between two nodes, which are given by name. */
  public Link link(String from, String to) {
    return links.computeIfAbsent(new Direction(from, to), _ -> new Link());
  }

  /** {@linkplain Link#release Releases} all links. */
  public void heal() {
    links.values().forEach(Link::release);
  }

  /**
   * Connects a node that is about to start.
   *
   * @param context runs the node's handling of a message on the calling thread
   */
  public Endpoint attach(String name, String raftAddress, Executor context) {
    var endpoint = new Endpoint(name, raftAddress, context);
    endpoints.put(name, endpoint);
    return endpoint;
  }

  /** The connection of one run of a node to the network. */
  public final class Endpoint implements AutoCloseable {
    final String name;
    final String raftAddress;
    final Executor context;
    private volatile boolean disconnected;

    private Endpoint(String name, String raftAddress, Executor context) {
      this.name = name;
      this.raftAddress = raftAddress;
      this.context = context;
    }

    /** Returns the interceptors that the node must be configured with. */
    public List<Object> interceptors() {
      return List.of(new GrpcInterceptor(this), new RaftInterceptor(this));
    }

    /** Records a member ID of this node, by which Raft requests name their sender. */
    public void addId(String id) {
      namesById.put(id, name);
    }

    /** Discards all further gRPC and Raft messages to and from this node, even those of clients. */
    public void disconnect() {
      disconnected = true;
    }

    boolean isDisconnected() {
      return disconnected;
    }

    boolean isDisconnected(String sender) {
      var other = endpoints.get(sender);
      return other != null && other.disconnected;
    }

    @Nullable String nameOf(String id) {
      return namesById.get(id);
    }

    Link linkFrom(String sender) {
      return link(sender, name);
    }

    Link linkTo(String receiver) {
      return link(name, receiver);
    }

    /** Detaches the node after it has stopped. */
    @Override
    public void close() {
      disconnected = true;
      endpoints.remove(name, this);
    }
  }
}
