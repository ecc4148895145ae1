package io.quorate.checker;

/**
 * Finds the points in a register's history at which no acknowledged operation is in flight and the
 * state is the same in every linearization. The segments between such points can be searched
 * independently.
 */
record QuiescentPoints(RegisterHistory register) {

  /**
   * Returns an array that marks the first operation after each quiescent point (no acknowledged
   * operation in flight) at which the register's value is certain.
   *
   * <p>The value is certain if two conditions hold. First, only one of the writes since the
   * previous quiescent point could have been the last; if there were no writes, the value must
   * already have been certain. Second, no value observed after the previous point could have come
   * from a write with an unknown outcome.
   */
  boolean[] certain() {
    var done = register.acknowledged;
    var certain = new boolean[done.length + 1];
    if (done.length == 0 || hasIndeterminateCas()) {
      return certain;
    }
    var lastObserved = new int[register.states + 1];
    for (var i = 0; i < done.length; i++) {
      if (register.observes[i] != RegisterHistory.NONE) {
        lastObserved[register.observes[i]] = i + 1;
      }
    }
    var begin = 0;
    var wasCertain = true;
    var latestReturn = Long.MIN_VALUE;
    var indeterminate = 0;
    var relevantUntil = 0;
    for (var i = 1; i < done.length; i++) {
      latestReturn = Math.max(latestReturn, done[i - 1].returnedAt());
      if (latestReturn >= done[i].invokedAt()) {
        continue;
      }
      for (;
          indeterminate < register.indeterminate.length
              && register.indeterminate[indeterminate].invokedAt() <= done[i].invokedAt();
          indeterminate++) {
        relevantUntil =
            Math.max(relevantUntil, lastObserved[register.indeterminateProduces[indeterminate]]);
      }
      var last = countPossiblyLast(begin, i);
      wasCertain = relevantUntil <= begin && (last == 1 || (last == 0 && wasCertain));
      certain[i] = wasCertain;
      begin = i;
    }
    return certain;
  }

  private boolean hasIndeterminateCas() {
    for (var observed : register.indeterminateObserves) {
      if (observed != RegisterHistory.NONE) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns how many of the writes in [begin, end) could have taken effect last. A write qualifies
   * if no other write in the range began after it completed.
   */
  private int countPossiblyLast(int begin, int end) {
    var latest = Long.MIN_VALUE;
    for (var i = begin; i < end; i++) {
      if (register.produces[i] != RegisterHistory.NONE) {
        latest = register.acknowledged[i].invokedAt();
      }
    }
    var last = 0;
    for (var i = begin; i < end; i++) {
      if (register.produces[i] != RegisterHistory.NONE
          && register.acknowledged[i].returnedAt() >= latest) {
        last++;
      }
    }
    return last;
  }
}
