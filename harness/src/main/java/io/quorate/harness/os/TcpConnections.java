package io.quorate.harness.os;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the TCP connections of local processes on Linux. {@code /proc/net/tcp} lists the ports and
 * inode of each socket, and the links in {@code /proc/PID/fd} map inodes to processes.
 */
public final class TcpConnections {
  /** One endpoint of a loopback connection, identified by its local and remote ports. */
  public record End(int local, int remote) {
    public End other() {
      return new End(/* local= */ remote, /* remote= */ local);
    }
  }

  private TcpConnections() {}

  /**
   * Returns the TCP connections from the process {@code pid} to any of the processes in {@code
   * peerPids}, as seen from {@code pid}. Both endpoints must belong to these processes, so
   * unrelated sockets with the same ports are not matched.
   */
  public static Set<End> between(long pid, List<Long> peerPids) throws IOException {
    var table = table();
    var peerEnds = new HashSet<End>();
    for (var other : peerPids) peerEnds.addAll(of(other, table));
    var found = new HashSet<End>();
    for (var end : of(pid, table)) {
      if (peerEnds.contains(end.other())) found.add(end);
    }
    return found;
  }

  /** Returns the process that listens on a port, or empty if it cannot be determined. */
  public static Optional<ProcessHandle> listener(int port) {
    try {
      var table = table();
      table.values().retainAll(Set.of(new End(port, 0)));
      if (table.isEmpty()) return Optional.empty();
      return ProcessHandle.allProcesses().filter(process -> ownsAny(process, table)).findFirst();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private static boolean ownsAny(ProcessHandle process, Map<String, End> table) {
    try {
      return !of(process.pid(), table).isEmpty();
    } catch (IOException e) {
      // A process's sockets cannot be listed if it has exited or belongs to another user.
      return false;
    }
  }

  private static Set<End> of(long pid, Map<String, End> table) throws IOException {
    var ends = new HashSet<End>();
    try (var files = Files.newDirectoryStream(Path.of("/proc", Long.toString(pid), "fd"))) {
      for (var file : files) {
        var end = table.get(target(file));
        if (end != null) ends.add(end);
      }
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
    return ends;
  }

  private static String target(Path link) {
    try {
      return Files.readSymbolicLink(link).toString();
    } catch (IOException e) {
      return "";
    }
  }

  private static Map<String, End> table() throws IOException {
    var table = new HashMap<String, End>();
    for (var file : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
      if (Files.exists(Path.of(file))) parse(Files.readAllLines(Path.of(file)), table);
    }
    return table;
  }

  /**
   * Parses the lines of {@code /proc/net/tcp} and adds each socket to {@code table} under the key
   * {@code socket:[INODE]}. A listening socket has remote port 0.
   */
  public static void parse(List<String> lines, Map<String, End> table) {
    for (var line : lines) {
      var fields = line.strip().split("\\s+", -1);
      if (fields.length > 9 && fields[1].contains(":")) {
        table.put("socket:[" + fields[9] + "]", new End(port(fields[1]), port(fields[2])));
      }
    }
  }

  // Parses the hexadecimal port from an address such as 0100007F:1CE8.
  private static int port(String address) {
    return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1), 16);
  }
}
