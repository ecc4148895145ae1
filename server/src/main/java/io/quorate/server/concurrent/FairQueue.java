package io.quorate.server.concurrent;

import io.quorate.server.api.ClientKey;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A queue in which clients take turns, in proportion to the cost of their requests. The next
 * request is the one that would finish first if all clients were served at the same rate (Demers,
 * Keshav and Shenker, "Analysis and Simulation of a Fair Queueing Algorithm", 1989). Each client's
 * requests keep their order. The caller limits the size. Not thread-safe.
 */
public final class FairQueue<T extends FairQueue.Request> {
  /** An element of the queue. Its properties must not change while it is queued. */
  public interface Request {
    ClientKey client();

    /** Returns the unique position of the request in the order of arrival. */
    long sequence();

    default long cost() {
      return 1;
    }
  }

  private static final Comparator<Request> ARRIVAL = Comparator.comparingLong(Request::sequence);

  /** The requests of one client. */
  private final class Flow {
    final NavigableSet<T> requests = new TreeSet<>(ARRIVAL);
    double finishTime;
    long turn;
  }

  private final Map<ClientKey, Flow> flows = new HashMap<>();
  private final NavigableSet<Flow> schedule =
      new TreeSet<>(
          Comparator.<Flow>comparingDouble(flow -> flow.finishTime)
              .thenComparingLong(flow -> flow.turn));

  /** The cost that a client would have been served since the queue was last empty. */
  private double virtualTime;

  private long turns;

  public void add(T request) {
    Flow flow = flows.computeIfAbsent(request.client(), _ -> new Flow());
    flow.requests.add(request);
    if (flow.requests.size() == 1) {
      reschedule(request.client(), flow);
    }
  }

  /**
   * Removes and returns the next eligible request, or null. No request overtakes its own client's.
   */
  public @Nullable T poll(Predicate<? super T> isEligible) {
    Flow flow = schedule.isEmpty() ? null : schedule.first();
    while (flow != null && !isEligible.test(flow.requests.first())) {
      flow = schedule.higher(flow);
    }
    if (flow == null) {
      return null;
    }
    T request = flow.requests.removeFirst();
    virtualTime += (double) request.cost() / flows.size();
    reschedule(request.client(), flow);
    return request;
  }

  /** Removes a request, and returns whether it was queued. */
  public boolean remove(T request) {
    Flow flow = flows.get(request.client());
    if (flow == null || !flow.requests.remove(request)) {
      return false;
    }
    if (flow.requests.isEmpty()) {
      reschedule(request.client(), flow);
    }
    return true;
  }

  private void reschedule(ClientKey client, Flow flow) {
    schedule.remove(flow);
    if (flow.requests.isEmpty()) {
      flows.remove(client);
      virtualTime = flows.isEmpty() ? 0 : virtualTime;
    } else {
      flow.finishTime = virtualTime + flow.requests.first().cost();
      flow.turn = ++turns;
      schedule.add(flow);
    }
  }
}
