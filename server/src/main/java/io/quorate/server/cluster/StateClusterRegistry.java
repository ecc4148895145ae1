package io.quorate.server.cluster;

import io.quorate.command.Command.RecordElection;
import io.quorate.command.Command.RegisterNode;
import io.quorate.engine.View;
import io.quorate.server.api.RequestException;
import io.quorate.store.StateReplacedException;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The registry as the local state has it. */
public final class StateClusterRegistry implements ClusterRegistry {
  private final Supplier<View> views;

  /**
   * @param views the state as of now; throws RequestException when there is none
   */
  public StateClusterRegistry(Supplier<View> views) {
    this.views = views;
  }

  @Override
  public Map<String, RegisterNode> nodes() {
    return read(View::nodes).stream()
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

  /** A full sync may close the state at any moment: the same as if it had done so before. */
  private <T> T read(Function<View, T> question) {
    try (View view = views.get()) {
      return question.apply(view);
    } catch (StateReplacedException e) {
      throw RequestException.unavailable("this node's state was replaced just now; try again");
    }
  }
}
