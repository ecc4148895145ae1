package io.quorate.chaos.fault;

import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.harness.os.Shell;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Simulates a firewall or NAT that has dropped its connection state: packets of existing
 * connections are discarded without a reset, while new connections work. The nodes must run on the
 * loopback interface of the tests' private network namespace.
 */
public final class BlackholedConnections implements AutoCloseable {

  /**
   * Matches the local port, the remote port and the owning process ID in the output of {@code ss}.
   */
  private static final Pattern SOCKET =
      Pattern.compile(":(\\d+)\\s+\\S+:(\\d+)\\s+users:.*?pid=(\\d+)");

  private record PortPair(int from, int to) {}

  private BlackholedConnections() {}

  public static BlackholedConnections create() {
    Shell.script(
        "nft 'table inet silent {"
            + " set lost { type inet_service . inet_service; };"
            + " chain in { type filter hook input priority -10;"
            + " tcp sport . tcp dport @lost drop; }; }'");
    return new BlackholedConnections();
  }

  /**
   * Drops all packets from {@code from} to {@code to} on their existing connections, and returns
   * the number of affected connections.
   */
  public int blackhole(ClusterNode from, ClusterNode to) {
    Map<PortPair, Long> owners = new HashMap<>();
    SOCKET
        .matcher(Shell.script("ss -Htnp state established"))
        .results()
        .forEach(socket ->
            owners.put(
                new PortPair(Integer.parseInt(socket.group(1)), Integer.parseInt(socket.group(2))),
                Long.parseLong(socket.group(3))));
    List<String> lost = new ArrayList<>();
    owners.forEach((ports, owner) -> {
      Long other = owners.get(new PortPair(ports.to(), ports.from()));
      if (owner == from.pid() && other != null && other == to.pid()) {
        lost.add(ports.from() + " . " + ports.to());
      }
    });
    if (!lost.isEmpty()) {
      Shell.script("nft add element inet silent lost '{ " + String.join(", ", lost) + " }'");
    }
    return lost.size();
  }

  @Override
  public void close() {
    Shell.script("nft delete table inet silent");
  }
}
