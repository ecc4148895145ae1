package io.quorate.server.admission;

import io.quorate.server.api.Caller;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.LimitExceededException;
import io.quorate.server.api.Priority;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.Authorizer.Registration;
import io.quorate.server.security.ClientLimiter;
import io.quorate.server.security.Rule;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An admitted call, which counts toward its limits until it is closed. Thread-safe, but the call's
 * requests must be passed to it one at a time. Never blocks.
 */
public final class Ticket implements AutoCloseable {
  private final Authorizer authorizer;
  private final ProcessResources process;
  private final CallType type;
  private final ClientKey client;
  private volatile Caller caller;
  private volatile Registration ofUser = Registration.NONE;
  private volatile Registration revocation = Registration.NONE;
  private volatile ClientLimiter.@Nullable Slot ofNode;
  private volatile boolean closed;

  /** Whether the call counts as urgent only because it may turn out to carry an urgent request. */
  private boolean provisional;

  private @Nullable Object checkedPolicy;

  Ticket(Authorizer authorizer, ProcessResources process, CallType type, Caller caller) {
    this.authorizer = authorizer;
    this.process = process;
    this.type = type;
    this.caller = caller;
    // A new connection must not give an anonymous caller another share.
    this.client =
        (type.rule() == Rule.PUBLIC ? caller.host() : caller.client())
            .with(Objects.requireNonNullElse(type.priority(), Priority.NORMAL));
  }

  void count(@Nullable ClientLimiter limiter) {
    if (limiter != null) {
      try {
        ofNode = limiter.acquire(client);
      } catch (LimitExceededException e) {
        if (type.priority() != null) {
          throw e;
        }
        ofNode = limiter.acquire(client.with(Priority.URGENT));
        provisional = true;
      }
    }
    if (type.rule() != Rule.PUBLIC && !type.isPassive()) {
      ofUser = authorizer.openCall(caller);
    }
  }

  /**
   * Applies the caller's rate limit to a request that has arrived. Also checks the call's rule
   * again, because a client can delay its request until after it has lost access. For the further
   * requests of a stream, that is only needed after the policy has changed.
   *
   * @throws RequestException if the request is denied, or exceeds the rate limit
   */
  public void acceptRequest() {
    if (type.rule() != Rule.PUBLIC && authorizer.isEnforced()) {
      Object policy = authorizer.policyVersion();
      if (policy == null || !policy.equals(checkedPolicy)) {
        caller = authorizer.authorize(caller, type.rule(), type.action());
        checkedPolicy = policy;
      }
      authorizer.countRequest(caller);
    }
  }

  /** Joins the queue for the memory of a large reply. The caller must close the result. */
  public LargeReplyLimiter.Reservation openLargeReply() {
    return process.largeReplies().open(client);
  }

  /** Returns an empty reservation in the call's share of the memory. The caller must close it. */
  public RequestMemoryLimiter.Reservation openMemory() {
    return process.requests().open(client);
  }

  /**
   * Reserves memory for a request. If the client's normal share is used up, an urgent request gets
   * a second attempt in the urgent share.
   *
   * @param priority classifies the request; only called at a limit, because that needs parsing
   * @throws RequestException with the code OVERLOADED
   */
  public void reserve(
      RequestMemoryLimiter.Reservation request, long bytes, Supplier<Priority> priority) {
    if (provisional && priority.get() == Priority.NORMAL) {
      Objects.requireNonNull(ofNode).transferTo(client);
      provisional = false;
    }
    try {
      request.grow(bytes);
    } catch (RequestException e) {
      if (type.priority() != null || priority.get() == Priority.NORMAL) {
        throw e;
      }
      request.transferTo(client.with(Priority.URGENT));
      request.grow(bytes);
    }
  }

  /**
   * Sets the action that ends a long-lived call once its caller no longer satisfies the rule. It
   * must not block. Has no effect on other calls, and may be called once.
   */
  public void onRevoked(Consumer<RequestException> end) {
    if (type.isLongLived()) {
      revocation = authorizer.watch(caller, type.rule(), type.action(), end);
      if (closed) {
        revocation.close();
      }
    }
  }

  /** Reports a request that has failed before it was executed, if a limit was the cause. */
  public void countIfLimited(@Nullable Throwable failure) {
    authorizer.countIfLimited(caller, failure);
  }

  /** Returns the caller with its verified identity. */
  public Caller caller() {
    return caller;
  }

  /** Returns the share to which the call's memory is charged. */
  public ClientKey client() {
    return client;
  }

  public CallType type() {
    return type;
  }

  /**
   * Stops counting the call toward its user's limit. It counts toward the node's until the ticket
   * is closed, because a client that does not read its reply keeps it in the heap. Idempotent.
   */
  public void onReplied() {
    closed = true;
    revocation.close();
    ofUser.close();
  }

  /** Stops counting the call. Idempotent. */
  @Override
  public void close() {
    onReplied();
    if (ofNode != null) {
      ofNode.close();
    }
  }
}
