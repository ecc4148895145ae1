package io.quorate.chaos.nemesis;

import java.time.Duration;
import java.util.List;

/**
 * A named kind of fault that a test can inject and heal, like a Jepsen nemesis.
 *
 * @param minDuration the minimum time for which the fault stays active
 * @param errors regular expressions for the errors that nodes are expected to log during the fault;
 *     {@code docs/reference/errors.md} explains them
 */
public record Nemesis(
    String name,
    FaultMechanism mechanism,
    FaultImpact impact,
    Duration minDuration,
    List<String> errors,
    Injector injector) {
  /**
   * The minimum duration of a fault whose effect builds up slowly, such as packet loss. This
   * duration exceeds the test clusters' election timeout and leaves time for some packets to be
   * lost.
   */
  private static final Duration GRADUAL_DURATION = Duration.ofSeconds(3);

  /** Injects a fault and returns the action that heals it. */
  @FunctionalInterface
  public interface Injector {
    Healer inject(NemesisContext context) throws Exception;
  }

  /** Heals a fault. Afterward, the nodes recover without further intervention. */
  @FunctionalInterface
  public interface Healer {
    void heal() throws Exception;
  }

  public Nemesis {
    errors = List.copyOf(errors);
  }

  static Nemesis of(String name, FaultMechanism mechanism, FaultImpact impact, Injector injector) {
    return new Nemesis(name, mechanism, impact, Duration.ZERO, List.of(), injector);
  }

  /**
   * Returns a copy of this nemesis whose fault stays active for at least a few seconds. Without
   * this minimum, a fault whose effect builds up slowly could be healed before it affects the
   * workloads.
   */
  Nemesis gradual() {
    return new Nemesis(name, mechanism, impact, GRADUAL_DURATION, errors, injector);
  }

  Nemesis withExpectedErrors(List<String> regexes) {
    return new Nemesis(name, mechanism, impact, minDuration, regexes, injector);
  }

  /**
   * Returns whether this nemesis and {@code other} may be active at the same time in a cluster of
   * the given size.
   */
  public boolean canOverlap(Nemesis other, int nodes) {
    var combined = impact.plus(other.impact);
    return mechanism.family() != other.mechanism.family()
        && combined.preservesData(nodes)
        && combined.preservesMajority(nodes);
  }

  @Override
  public String toString() {
    return name;
  }
}
