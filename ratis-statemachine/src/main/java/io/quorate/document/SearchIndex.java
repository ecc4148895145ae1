package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.proto.v1.Excerpt;
import io.quorate.proto.v1.IndexProgress;
import io.quorate.store.Hash128;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What a node may have beside its state to find documents without reading all. It is derived from
 * the state, and behind it. Any thread.
 */
public interface SearchIndex {
  /** For states that nobody has an index of yet. */
  SearchIndex NONE =
      new SearchIndex() {
        @Override
        public @Nullable Vectors vectors(long collection, long changes) {
          return null;
        }

        @Override
        public @Nullable Words words(long collection, long changes) {
          return null;
        }

        @Override
        public Words noWords() {
          throw new IndexBehindException();
        }
      };

  /**
   * The vectors of a collection, to be used with one state.
   *
   * @param changes how many that state has
   * @return null = none that fits; all vectors must be compared
   */
  @Nullable Vectors vectors(long collection, long changes);

  /** Its words, as above. */
  @Nullable Words words(long collection, long changes);

  /** Words of no document, to which those are added that a search reads itself. */
  Words noWords();

  /** How far the indexes of a collection are. */
  default List<IndexProgress> progress(long collection) {
    return List.of();
  }

  /** An index as it was at one time. Not for several threads. */
  interface Part extends AutoCloseable {
    /** What documents have changed since, as far as the index knows; oldest first. */
    List<Touched> touched();

    /** How many changes were looked at for {@link #touched}. */
    long changes();

    @Override
    void close();
  }

  /**
   * A near vector.
   *
   * @param vector its hash
   * @param holder id of the one document that had it when it was indexed; null = ask the state
   */
  record Near(Hash128 vector, @Nullable Bytes holder) {}

  /** Finds near vectors. */
  interface Vectors extends Part {
    /** That a search considers at least: the more dimensions, the more it needs for one recall. */
    static int candidates(int dimension) {
      return 64 + dimension / 8;
    }

    /**
     * The nearest of the {@link DistinctVectors}, nearest first, and those after them that may be
     * as near but for a rounding. Some nearer ones may be missing, and some may be of vectors that
     * no document has any more.
     *
     * @param candidates that are looked at; the more, the fewer are missing
     * @param accepts null = all
     */
    List<Near> nearest(
        float[] wanted, int most, int candidates, @Nullable Predicate<Hash128> accepts);
  }

  /** Finds words. */
  interface Words extends Part {
    /**
     * The documents that have the words best, as of the state that {@code now} belongs to: the same
     * ones with the same scores, whatever the index is behind by.
     *
     * @param changed ids of all documents that have changed since, whose texts are read one by one
     * @param accepts asked only of those that are good enough
     * @param pause called now and then; what it throws ends the search
     * @return best first, equally good ones by id
     * @throws IndexBehindException the texts are too large for that, or the index is damaged
     */
    List<SearchHit> search(
        TextQuery wanted,
        SortedSet<String> changed,
        Function<String, SortedMap<String, List<String>>> texts,
        int most,
        Predicate<Bytes> accepts,
        Runnable pause);

    /** Where the words are; one excerpt at most of each field. */
    List<Excerpt> excerpts(TextQuery wanted, SortedMap<String, List<String>> texts);
  }

  /**
   * A document that was written or deleted.
   *
   * @param change counter of the change
   * @param before hash of the vector that it had, {@code now} of the one that it has; ZERO = none,
   *     both ZERO = it has kept it
   */
  record Touched(long change, String id, Hash128 before, Hash128 now) {}
}
