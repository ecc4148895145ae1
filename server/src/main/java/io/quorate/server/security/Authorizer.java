package io.quorate.server.security;

import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.AuthUser;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.WhoAmIReply;
import io.quorate.server.api.AuthPolicySource;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Credentials;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.Principal;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.SecuritySettings;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The single authorization point of a node. {@code Admission} checks each call against its {@link
 * Rule} here, and {@link AuthorizedKv} checks each operation on data. Every check uses the latest
 * policy that the node has applied, and every denial is counted and audited. Thread-safe; only
 * {@link #confirm} blocks.
 */
public final class Authorizer {
  private static final String NO_POLICY =
      "this node has not received the cluster's users and roles yet";

  /** An instance that allows everything, for servers within one process and for tests. */
  public static final Authorizer DISABLED =
      new Authorizer(
          () -> Optional.of(AuthPolicy.getDefaultInstance()),
          false,
          new UserLimiter(0, 0),
          AuditLog.NONE,
          InstantSource.system(),
          null,
          _ -> {});

  /** How often open streams are checked for expired tokens. */
  private static final Duration EXPIRY_INTERVAL = Duration.ofSeconds(1);

  private static final String CONFIRM_ACTION = "confirm_policy";

  /** Undoes a registration. Closing it again has no effect. */
  public interface Registration extends AutoCloseable {
    Registration NONE = () -> {};

    @Override
    void close();
  }

  private final Supplier<Optional<AuthPolicy>> policies;
  private final boolean required;
  private final AuditLog audit;
  private final InstantSource clock;
  private final @Nullable PolicyConfirmation confirmation;
  private final UserLimiter limiter;
  private final Consumer<Caller> onRefused;
  private final Set<Runnable> streamChecks = ConcurrentHashMap.newKeySet();
  private final LongAdder unauthenticated = new LongAdder();
  private final LongAdder permissionDenied = new LongAdder();
  private volatile @Nullable CompiledPolicy compiled;

  /**
   * Creates an authorizer.
   *
   * @param policies supplies the policy as {@link AuthPolicySource#current} does
   * @param clock the wall clock by which tokens expire
   * @param confirmation null if the policy is always current
   * @param onRefused receives the sender of each request that is denied or refused by a limit
   */
  public Authorizer(
      Supplier<Optional<AuthPolicy>> policies,
      NodeConfig config,
      AuditLog audit,
      InstantSource clock,
      @Nullable PolicyConfirmation confirmation,
      Consumer<Caller> onRefused) {
    this(
        policies,
        config.get(SecuritySettings.AUTH_REQUIRED),
        new UserLimiter(
            config.get(SecuritySettings.AUTH_REQUESTS_PER_SECOND),
            config.get(SecuritySettings.AUTH_MAX_STREAMS)),
        audit,
        clock,
        confirmation,
        onRefused);
  }

  private Authorizer(
      Supplier<Optional<AuthPolicy>> policies,
      boolean required,
      UserLimiter limiter,
      AuditLog audit,
      InstantSource clock,
      @Nullable PolicyConfirmation confirmation,
      Consumer<Caller> onRefused) {
    this.confirmation = confirmation;
    this.policies = policies;
    this.required = required;
    this.audit = audit;
    this.clock = clock;
    this.limiter = limiter;
    this.onRefused = onRefused;
  }

  /** Starts the task that closes the streams of callers who have lost their access. */
  public BackgroundTask startRevocationChecks(AuthPolicySource source, Ticker ticker) {
    var task = new BackgroundTask("quorate-revocation", this::checkOpenStreams);
    source.onChange(task::wake);
    return ticker.wakeWhen(EXPIRY_INTERVAL, () -> !streamChecks.isEmpty() && isEnforced(), task);
  }

  /** Returns whether this node enforces access control, as it does while the policy is unknown. */
  public boolean isEnforced() {
    return required || policies.get().map(AuthPolicy::getEnabled).orElse(true);
  }

  /** Returns whether the policy that this node has applied contains a user. */
  public boolean hasUser(String name) {
    CompiledPolicy policy = policy();
    return policy != null && policy.hasUser(name);
  }

  public AuditLog audit() {
    return audit;
  }

  /**
   * Checks a call against its rule, and returns the caller with its verified identity.
   *
   * @param action the name of the call in the audit log
   * @throws RequestException with the code UNAUTHENTICATED or PERMISSION_DENIED, or UNAVAILABLE if
   *     this node does not know the policy yet
   */
  public Caller authorize(Caller caller, Rule rule, String action) {
    if (rule == Rule.PUBLIC) {
      return caller;
    }
    Caller known = caller;
    try {
      Identity identity = authenticate(policy(), caller);
      known = caller.authorizedAs(identity.principal());
      new PermissionCheck(identity).rule(rule);
      return known;
    } catch (RequestException e) {
      throw denied(known, action, e);
    }
  }

  /**
   * Checks an authorized administrator again once this node has confirmed that its policy is
   * current. If it cannot confirm that within a few seconds, only its own certificate passes.
   * Blocks.
   *
   * @param command the arguments of the CLI command that repeats the request; see {@link
   *     CommandText}
   * @throws RequestException under the same conditions as {@link #authorize}
   */
  public void confirm(Caller caller, String command) {
    if (confirmation == null || !isEnforced()) {
      return;
    }
    try {
      confirmation.require(caller.principal(), command);
    } catch (RequestException e) {
      throw denied(caller, CONFIRM_ACTION, e);
    }
    var _ = authorize(caller, Rule.CLUSTER_ADMIN, CONFIRM_ACTION);
  }

  /** Returns why no client can be authorized yet. */
  public Optional<String> unavailableReason() {
    return Optional.of(NO_POLICY).filter(_ -> policy() == null);
  }

  /**
   * Returns whether the caller may see why a health probe fails. A node that cannot join its
   * cluster does not know the users, so it tells anyone with a trusted certificate. Audits nothing.
   */
  public boolean maySeeProbeReason(Caller caller) {
    if (policy() == null
        && (caller.credentials() instanceof Credentials.ClientCertificate
            || caller.credentials().equals(Credentials.PLAINTEXT))) {
      return true;
    }
    try {
      authenticate(policy(), caller);
      return true;
    } catch (RequestException e) {
      return false;
    }
  }

  /** Returns whether an authorized caller may see the cluster's status. Audits nothing. */
  public boolean readsCluster(Caller caller) {
    return authenticate(policy(), caller).permissions().readsCluster();
  }

  /**
   * Counts a request toward the rate limit of an authorized caller.
   *
   * @throws RequestException with the code OVERLOADED and the time to wait
   */
  public void countRequest(Caller caller) {
    AuthUser user = limitedUser(caller);
    if (user != null) {
      limiter.countRequest(user);
    }
  }

  /** Like {@link #countRequest}, for the limit on concurrent calls, until the result is closed. */
  public Registration openCall(Caller caller) {
    AuthUser user = limitedUser(caller);
    return user == null ? Registration.NONE : limiter.openCall(user);
  }

  /** Works like {@link #openCall} for a watch. */
  Registration openWatch(Caller caller) {
    AuthUser user = limitedUser(caller);
    return user == null ? Registration.NONE : limiter.openWatch(user);
  }

  /** Limits apply to users, and only on the node that the client called. */
  private @Nullable AuthUser limitedUser(Caller caller) {
    CompiledPolicy policy = policy();
    String name = caller.principal().user();
    return policy != null && policy.enforced && !caller.isNode() && !name.isEmpty()
        ? policy.user(name)
        : null;
  }

  /**
   * Watches an open stream until the result is closed.
   *
   * @param onRevoked receives the error once the caller no longer satisfies the rule; must not
   *     block
   */
  public Registration watch(
      Caller caller, Rule rule, String action, Consumer<RequestException> onRevoked) {
    Runnable check =
        new Runnable() {
          @Override
          public void run() {
            try {
              authorize(caller, rule, action);
            } catch (RequestException e) {
              streamChecks.remove(this);
              onRevoked.accept(e);
            }
          }
        };
    streamChecks.add(check);
    return () -> streamChecks.remove(check);
  }

  private void checkOpenStreams() {
    CompiledPolicy policy = policy();
    if (policy == null || policy.enforced) {
      streamChecks.forEach(Runnable::run);
    }
    if (policy != null) {
      limiter.retain(policy::hasUser);
    }
  }

  /** Describes a caller's identity and the grants of its roles. */
  public WhoAmIReply whoAmI(Caller caller) {
    CompiledPolicy policy = policy();
    Identity identity = authenticate(policy, caller);
    Principal principal = identity.principal();
    var reply = WhoAmIReply.newBuilder().setEnforced(isEnforced()).setMethod(principal.method());
    if (!principal.node().isEmpty()) {
      reply.setName(principal.node()).addAllGrants(Permissions.ALL.grants());
    } else if (policy != null) {
      reply
          .setName(principal.user())
          .addAllRoles(identity.user().getRolesList())
          .addAllGrants(policy.granted(identity.user()).grants());
    }
    return reply.build();
  }

  /** Counts and audits an error if it is a denial, and returns it. */
  public RequestException denied(Caller caller, String action, RequestException error) {
    ErrorCode code = error.error().getCode();
    if (code == ErrorCode.UNAUTHENTICATED || code == ErrorCode.PERMISSION_DENIED) {
      (code == ErrorCode.UNAUTHENTICATED ? unauthenticated : permissionDenied).increment();
      audit.denied(caller, action, error.error());
      // An unknown client could otherwise spread its requests over any number of names.
      onRefused.accept(code == ErrorCode.UNAUTHENTICATED ? caller.withUserAgent("") : caller);
    }
    return error;
  }

  /** Counts a request that has failed before it was executed, if a limit was the cause. */
  public void countIfLimited(Caller caller, @Nullable Throwable failure) {
    if (failure != null
        && ExceptionCauses.of(failure) instanceof RequestException e
        && e.error().getCode() == ErrorCode.OVERLOADED) {
      onRefused.accept(caller);
    }
  }

  /**
   * Counts and audits an attempt to use a session or lease that does not belong to the caller.
   *
   * @param kind the kind of the read or write
   * @param resource the session or lease, such as {@code "lease 7"}
   */
  public void deniedAsNonOwner(Caller caller, Enum<?> kind, String resource) {
    String reason = resource + " does not belong to the caller";
    // The request was executed, so it already counts as load.
    permissionDenied.increment();
    audit.denied(
        caller, AuthorizedKv.action(kind), RequestException.permissionDenied(reason).error());
  }

  /** Counts and audits a refused node-to-node call. */
  public void deniedPeer(PeerVerifier.Refusal refusal) {
    var caller = new Caller(Caller.Origin.CLIENT, refusal.address(), refusal.credentials());
    denied(caller, refusal.method(), refusal.reason());
  }

  /** Returns the numbers of rejected requests since the node started, by reason. */
  public Map<String, LongSupplier> denials() {
    return Map.of(
        "unauthenticated", unauthenticated::sum,
        "permission_denied", permissionDenied::sum,
        "user_limit", limiter.rejections::sum);
  }

  /** Returns an object that is replaced when the policy changes, or null while that is unknown. */
  public @Nullable Object policyVersion() {
    CompiledPolicy policy = policy();
    return policy == null ? null : policy.version;
  }

  /** Returns the current policy, or null if this node does not know it yet. */
  @Nullable CompiledPolicy policy() {
    AuthPolicy source = policies.get().orElse(null);
    if (source == null) {
      return null;
    }
    CompiledPolicy known = compiled;
    if (known == null || !isSame(known.source, source)) {
      // Threads may compile the same policy concurrently. Each uses the policy that it has read.
      known = new CompiledPolicy(source, required, clock);
      compiled = known;
    }
    return known;
  }

  @SuppressWarnings("ReferenceEquality") // The source returns one instance for each version.
  private static boolean isSame(AuthPolicy one, AuthPolicy other) {
    return one == other;
  }

  static Identity authenticate(@Nullable CompiledPolicy policy, Caller caller) {
    if (policy != null) {
      return policy.authenticate(caller.credentials());
    }
    if (caller.credentials() instanceof Credentials.NodeCertificate node) {
      return Identity.ofNode(node.name());
    }
    throw RequestException.unavailable(NO_POLICY + "; retry later or use another node");
  }
}
