package io.quorate.server.cluster;

import io.quorate.command.Command.RecordElection;
import io.quorate.command.Command.RegisterNode;
import io.quorate.engine.StateView;
import io.quorate.server.api.RequestException;
import io.quorate.store.StateReplacedException;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Reads the members' registrations and the election history from the local state machine. */
public final class StateMachineClusterRegistry implements ClusterRegistry {
  private final Supplier<StateView> views;

  /**
   * Creates a member registry that reads from a fresh view of the state machine on every call.
   *
   * @param views supplies a view of the current local state, or throws {@code RequestException} if
   *     the state is unavailable
   */
  public StateMachineClusterRegistry(Supplier<StateView> views) {
    this.views = views;
  }

  @Override
  public Map<String, RegisterNode> nodes() {
    return read(StateView::nodes).stream()
        .collect(Collectors.toMap(RegisterNode::id, Function.identity()));
  }

  @Override
  public boolean isRemoved(String id) {
    return read(view -> view.isRemoved(id));
  }

  @Override
  public List<RecordElection> elections(int limit) {
    return read(view -> view.elections(limit));
  }

  /**
   * Runs a query against a new read view of the local state. If a full sync (a copy from another
   * node) replaces the state during the query, the query fails with {@code UNAVAILABLE}.
   */
  private <T> T read(Function<StateView, T> query) {
    try (StateView view = views.get()) {
      return query.apply(view);
    } catch (StateReplacedException e) {
      throw RequestException.unavailable("this node's state was just replaced; try again");
    }
  }
}
