package io.quorate.server.api;

import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.ChangePolicyReply;
import java.util.concurrent.CompletableFuture;

/**
 * Reads and changes the access control policy on any node. The transport authorizes the caller.
 * Failures are reported as {@link RequestException}. Thread-safe; the methods may block.
 */
public interface AuthApi {
  /** Returns the policy without token hashes. The read is linearizable. */
  CompletableFuture<AuthPolicy> policy(RequestContext call);

  /** Applies a change, and completes once a majority has stored it and this node enforces it. */
  CompletableFuture<ChangePolicyReply> change(AuthChange change, RequestContext call);
}
