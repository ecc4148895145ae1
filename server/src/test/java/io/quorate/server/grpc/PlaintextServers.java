package io.quorate.server.grpc;

import io.quorate.server.admission.Admission;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.TransportSecurity;
import java.util.List;

/** Creates gRPC servers without TLS or access control. */
public final class PlaintextServers {
  private PlaintextServers() {}

  /** Creates a server on the loopback interface, without starting it. Port 0 picks a free port. */
  public static GrpcServer create(int port, int messageBytes, GrpcErrorMapper errors) {
    return create(port, messageBytes, Admission.unrestricted(), errors);
  }

  static GrpcServer create(
      int port, int messageBytes, Admission admission, GrpcErrorMapper errors) {
    return new GrpcServer(
        "127.0.0.1",
        port,
        messageBytes,
        errors,
        () -> "this node is starting",
        TransportSecurity.DISABLED,
        admission,
        List.of());
  }
}
