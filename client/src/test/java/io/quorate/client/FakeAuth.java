package io.quorate.client;

import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.ChangePolicyReply;
import io.quorate.proto.v1.ChangePolicyRequest;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.GetPolicyRequest;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;

/** The Auth service of a {@link FakeCluster}. Its policy lists everything that was created. */
final class FakeAuth extends AuthGrpc.AuthImplBase {
  /** Every change that was received, including those that failed. */
  final List<AuthChange> changes = new CopyOnWriteArrayList<>();

  /** The errors with which the next changes fail. */
  final Queue<Error> errors = new ConcurrentLinkedQueue<>();

  @Override
  public void changePolicy(ChangePolicyRequest request, StreamObserver<ChangePolicyReply> out) {
    changes.add(request.getChange());
    var error = errors.poll();
    if (error != null) {
      out.onError(FakeCluster.failure(error));
    } else {
      out.onNext(ChangePolicyReply.getDefaultInstance());
      out.onCompleted();
    }
  }

  @Override
  public void getPolicy(GetPolicyRequest request, StreamObserver<AuthPolicy> out) {
    var policy = AuthPolicy.newBuilder();
    for (var change : changes) {
      switch (change.getKindCase()) {
        case CREATE_USER -> policy.addUsers(change.getCreateUser());
        case CREATE_ROLE -> policy.addRoles(change.getCreateRole());
        case CREATE_TOKEN -> policy.addTokens(change.getCreateToken());
        default -> {}
      }
    }
    out.onNext(policy.build());
    out.onCompleted();
  }
}
