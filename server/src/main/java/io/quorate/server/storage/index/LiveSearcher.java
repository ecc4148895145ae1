package io.quorate.server.storage.index;

import io.quorate.command.Bytes;
import io.quorate.document.SearchHit;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.CollectionStatistics;
import org.apache.lucene.search.Collector;
import org.apache.lucene.search.CollectorManager;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.LeafCollector;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.Scorable;
import org.apache.lucene.search.ScoreMode;
import org.apache.lucene.search.TermStatistics;
import org.jspecify.annotations.Nullable;

/**
 * Scores words by documents that exist, and orders equal scores by id: so the same documents are
 * found in the same order whatever segments they lie in.
 */
final class LiveSearcher extends IndexSearcher {
  /**
   * A segment of the reader, which has them in this order, without some documents, which must be in
   * their order, too.
   */
  static final class Segment {
    private final LiveTermStatistics counts;
    private final int[] hidden;

    Segment(LiveTermStatistics counts, int... hidden) {
      this.counts = counts;
      this.hidden = hidden;
    }
  }

  private final List<Segment> segments;

  /**
   * @param pause called now and then; what it throws ends the search
   */
  LiveSearcher(IndexReader reader, List<Segment> segments, Runnable pause) {
    super(reader);
    this.segments = segments;
    setQueryCache(null);
    setTimeout(
        () -> {
          pause.run();
          return false;
        });
  }

  @Override
  public CollectionStatistics collectionStatistics(String field) throws IOException {
    LiveTermStatistics.Lengths having = LiveTermStatistics.Lengths.NONE;
    long documents = 0;
    for (Segment each : segments) {
      having = having.plus(each.counts.lengths(field, each.hidden));
      documents += each.counts.documents() - each.hidden.length;
    }
    // Also where nobody has the field any more: Lucene asks as long as deleted documents have it.
    documents = Math.max(1, documents);
    long holders = Math.max(1, having.documents());
    // A word is as rare as among all documents, also in a field that few of them have; else it
    // would count for little there.
    // What Lucene divides for the average length must then be as much larger.
    long words = Math.max(having.words(), holders) * documents / holders;
    return new CollectionStatistics(field, documents, documents, words, documents);
  }

  @Override
  public TermStatistics termStatistics(Term word, int documents, long occurrences)
      throws IOException {
    long all = 0;
    for (Segment each : segments) {
      all += each.counts.having(word, each.hidden);
    }
    all = Math.max(1, all); // Lucene refuses words that nobody has
    return new TermStatistics(word.bytes(), all, all);
  }

  /**
   * The best ones first.
   *
   * @param accepts asked only of those that are good enough
   */
  List<SearchHit> best(Query query, int most, Predicate<Bytes> accepts) throws IOException {
    var best = new Best(most, accepts);
    search(
        query,
        new CollectorManager<Best, Best>() {
          @Override
          public Best newCollector() {
            return best;
          }

          @Override
          public Best reduce(Collection<Best> all) {
            return best;
          }
        });
    return List.copyOf(best.found);
  }

  /** The best of all segments, one after the other. */
  private final class Best implements Collector {
    private final int most;
    private final Predicate<Bytes> accepts;
    private final TreeSet<SearchHit> found = new TreeSet<>(SearchHit.ORDER);

    Best(int most, Predicate<Bytes> accepts) {
      this.most = most;
      this.accepts = accepts;
    }

    @Override
    public ScoreMode scoreMode() {
      return ScoreMode.TOP_SCORES;
    }

    @Override
    public LeafCollector getLeafCollector(LeafReaderContext leaf) {
      var keys = new SegmentKeys(leaf);
      int[] hidden = segments.get(leaf.ord).hidden;
      return new LeafCollector() {
        private @Nullable Scorable scorer;

        @Override
        public void setScorer(Scorable next) throws IOException {
          scorer = next;
          skipWorse(next);
        }

        @Override
        public void collect(int document) throws IOException {
          Scorable current = Objects.requireNonNull(scorer);
          double score = current.score();
          if ((found.size() == most && score < found.last().score())
              || Arrays.binarySearch(hidden, document) >= 0) {
            return;
          }
          var next = new SearchHit(score, keys.of(document));
          if ((found.size() == most && SearchHit.ORDER.compare(next, found.last()) >= 0)
              || !accepts.test(next.id())) {
            return;
          }
          found.add(next);
          if (found.size() > most) {
            found.removeLast();
          }
          skipWorse(current);
        }
      };
    }

    private void skipWorse(Scorable scorer) throws IOException {
      if (found.size() == most) {
        scorer.setMinCompetitiveScore((float) found.last().score());
      }
    }
  }
}
