package io.quorate.document;

import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Quantization;
import io.quorate.store.StateReader;

/**
 * Identifies what a recall estimate applies to: a collection, with the options that affect its
 * recall.
 *
 * @param collection the collection number
 */
public record RecallTarget(
    long collection, String name, int dimension, int candidates, Quantization quantization) {
  static RecallTarget of(StoredCollection collection) {
    Collection options = collection.options();
    return new RecallTarget(
        collection.number(),
        options.getName(),
        options.getDimension(),
        options.getCandidates(),
        options.getQuantization());
  }

  /** Returns whether the collection still exists and still has these options. */
  public boolean isCurrent(StateReader state) {
    StoredCollection current = StoredCollection.find(state, name);
    return current != null && equals(of(current));
  }
}
