package io.quorate.server.admin;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.quorate.command.UnknownFields;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.admin.AdminServices.Member;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.CommandText;
import io.quorate.server.security.Rule;
import java.io.InputStream;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The declaration of one administrative call; see {@link AdminCallTable}.
 *
 * @param rule what the call requires of its caller. The server that receives the call checks it
 * @param timeout the time limit of a request that has none of its own
 * @param alwaysServed whether the call is served while the node rejects other client requests
 * @param handler refuses, forwards or executes a request
 */
public record AdminCall<Q extends Message, A extends Message>(
    MethodDescriptor<Q, A> method,
    Rule rule,
    Duration timeout,
    boolean alwaysServed,
    Handler<AdminServices, Q, A> handler) {
  /** Executes a request on a node. May block, and reports a failure as a RequestException. */
  public interface Handler<N, Q, A> {
    A handle(N node, Q request, RequestContext context);
  }

  /** Rejects a request by throwing a RequestException, or waits for a condition. */
  public interface Check<T> {
    void run(Member member, T message, RequestContext context);
  }

  /** Starts a declaration. The default timeout is {@link Deadline#DEFAULT}. */
  public static <Q extends Message, A extends Message> Builder<Q, A> of(
      MethodDescriptor<Q, A> method, Rule rule) {
    return new Builder<>(method, rule);
  }

  /** Serves a request whose caller has passed the {@link #rule}. Blocks. */
  public A run(AdminServices node, Q request, RequestContext context) {
    // An option that this version ignored, such as a dry run, could make the call do harm.
    if (rule.isAdmin() && UnknownFields.existInMessage(request)) {
      throw RequestException.invalid(
          "this version of Quorate does not support a field of the %s request; nothing was changed. Use the same version for the client and the nodes"
              .formatted(method.getBareMethodName()));
    }
    return handler.handle(node, request, context);
  }

  public Q emptyRequest() {
    return method.parseRequest(InputStream.nullInputStream());
  }

  public Class<A> replyType() {
    return ((MethodDescriptor.ReflectableMarshaller<A>) method.getResponseMarshaller())
        .getMessageClass();
  }

  /**
   * Collects a declaration. The last method says where the handler runs. Mirrors serve only the
   * calls that run {@link #onAnyNode}, and refuse the others.
   */
  public static final class Builder<Q extends Message, A extends Message> {
    private final MethodDescriptor<Q, A> method;
    private final Rule rule;
    private Duration timeout = Deadline.DEFAULT;
    private boolean alwaysServed;
    private Function<Q, String> command = _ -> CommandText.UNKNOWN;
    private Predicate<Q> needsConfirmation = _ -> true;
    private Check<Q> before = (_, _, _) -> {};
    private Check<A> after = (_, _, _) -> {};

    private Builder(MethodDescriptor<Q, A> method, Rule rule) {
      this.method = method;
      this.rule = rule;
    }

    public Builder<Q, A> timeout(Duration timeout) {
      this.timeout = timeout;
      return this;
    }

    /** Serves the call even while the node's Raft group is closed, as recovery requires. */
    public Builder<Q, A> alwaysServed() {
      this.alwaysServed = true;
      return this;
    }

    /** Sets the CLI command that repeats a request; see {@link Authorizer#confirm}. */
    public Builder<Q, A> command(Function<Q, String> command) {
      this.command = command;
      return this;
    }

    /**
     * Selects the requests for which the node that executes them first confirms its policy. The
     * default is all requests. Applies only to {@link Rule#UNCONFIRMED_ADMIN}.
     */
    public Builder<Q, A> confirmIf(Predicate<Q> needsConfirmation) {
      this.needsConfirmation = needsConfirmation;
      return this;
    }

    /** Checks a request first, on each member that forwards or executes it. */
    public Builder<Q, A> before(Check<Q> check) {
      this.before = check;
      return this;
    }

    /**
     * Checks a reply last, on each member that has forwarded or executed the request. A failure has
     * the outcome {@code APPLIED}.
     */
    public Builder<Q, A> after(Check<A> check) {
      this.after = check;
      return this;
    }

    /** Runs the handler on the contacted member or mirror. */
    public AdminCall<Q, A> onAnyNode(Handler<AdminServices, Q, A> handler) {
      return new AdminCall<>(method, rule, timeout, alwaysServed, confirmed(handler));
    }

    /** Runs the handler on the contacted member. */
    public AdminCall<Q, A> onAnyMember(Handler<Member, Q, A> handler) {
      return forMembers(confirmed(handler));
    }

    /** Runs the handler on the leader. */
    public AdminCall<Q, A> onLeader(Handler<Member, Q, A> handler) {
      return forMembers((member, request, context) -> {
        AdminForwarder forwarder = member.forwarder();
        // Unlike an elected leader, an appointed primary can make changes without a majority.
        Supplier<A> local =
            () ->
                (forwarder.hasPrimary() ? confirmed(handler) : handler)
                    .handle(member, request, context);
        return forwarder.onLeader(method, request, context, local);
      });
    }

    /** Runs the handler on the member whose name or ID the request contains. */
    public AdminCall<Q, A> onNamedMember(Function<Q, String> name, Handler<Member, Q, A> handler) {
      return forMembers((member, request, context) -> {
        Supplier<A> local = () -> confirmed(handler).handle(member, request, context);
        return member.forwarder().onMember(name.apply(request), method, request, context, local);
      });
    }

    private AdminCall<Q, A> forMembers(Handler<Member, Q, A> handler) {
      Handler<AdminServices, Q, A> checked =
          (node, request, context) -> {
            Member member = node.asMember();
            before.run(member, request, context);
            A reply = handler.handle(member, request, context);
            try {
              after.run(member, reply, context);
            } catch (RequestException e) {
              throw applied(e);
            }
            return reply;
          };
      return new AdminCall<>(method, rule, timeout, alwaysServed, checked);
    }

    /** Corrects the outcome of a late failure, so that the client does not repeat the request. */
    private static RequestException applied(RequestException late) {
      if (late.error().getOutcome() == Outcome.APPLIED) {
        return late;
      }
      String message = "the request was applied, but " + late.error().getMessage();
      return RequestException.of(late.error().getCode(), Outcome.APPLIED, message);
    }

    private <N extends AdminServices> Handler<N, Q, A> confirmed(Handler<N, Q, A> handler) {
      return (node, request, context) -> {
        if (rule == Rule.UNCONFIRMED_ADMIN && needsConfirmation.test(request)) {
          node.authorizer().confirm(context.caller(), command.apply(request));
        }
        return handler.handle(node, request, context);
      };
    }
  }
}
