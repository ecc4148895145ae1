package io.quorate.bench.search;

/** The size of a store's candidate list, and the recall that it gives. */
record CandidateTuning(int candidates, double recall) {
  /** The recall at which the stores are compared. */
  static final double TARGET_RECALL = 0.98;

  /** The limit of pgvector's {@code hnsw.ef_search}. */
  private static final int MAX_CANDIDATES = 1_000;

  /**
   * Finds the smallest candidate list that reaches {@link #TARGET_RECALL}, by exponential search.
   * Returns the largest list if none does.
   */
  static CandidateTuning of(VectorStore store, VectorDataSet data) throws Exception {
    var tooFew = VectorDataSet.K - 1;
    var best = measure(store, data, VectorDataSet.K);
    while (!best.reachesTarget()) {
      if (best.candidates == MAX_CANDIDATES) return best;
      tooFew = best.candidates;
      best = measure(store, data, Math.min(2 * tooFew, MAX_CANDIDATES));
    }
    while (tooFew + 1 < best.candidates) {
      var middle = measure(store, data, (tooFew + best.candidates) / 2);
      if (middle.reachesTarget()) best = middle;
      else tooFew = middle.candidates;
    }
    return best;
  }

  private static CandidateTuning measure(VectorStore store, VectorDataSet data, int candidates)
      throws Exception {
    return new CandidateTuning(candidates, data.recall(store.withCandidates(candidates)));
  }

  boolean reachesTarget() {
    return recall >= TARGET_RECALL;
  }
}
