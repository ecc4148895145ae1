package io.quorate.server.storage.index;

import io.quorate.command.Bytes;
import io.quorate.document.SearchHit;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BulkScorer;
import org.apache.lucene.search.CollectionStatistics;
import org.apache.lucene.search.Collector;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.LeafCollector;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.Scorable;
import org.apache.lucene.search.ScoreMode;
import org.apache.lucene.search.TermStatistics;
import org.apache.lucene.search.Weight;
import org.jspecify.annotations.Nullable;

/**
 * A full-text searcher that computes scores from live documents only and breaks ties by document
 * ID. Results are therefore identical on all nodes, regardless of segment layout.
 */
final class LiveDocsSearcher extends IndexSearcher {
  /**
   * The term statistics of one Lucene segment, and the sorted IDs of the outdated documents to
   * exclude from it. The searcher needs one instance per segment, in the reader's order.
   */
  static final class Segment {
    private final LiveTermStatistics statistics;
    private final int[] hidden;

    Segment(LiveTermStatistics statistics, int... hidden) {
      this.statistics = statistics;
      this.hidden = hidden;
    }
  }

  private static final int MATCHES_PER_PAUSE = 256;

  /** The range of document IDs between pauses, for queries that match few of their candidates. */
  private static final int DOCUMENTS_PER_PAUSE = 4_096;

  private final List<Segment> segments;
  private final List<String> fields;
  private final Map<Term, Long> docFreqs = new HashMap<>();
  private final Runnable pause;
  private int matches;

  /**
   * Creates a searcher over the segments of a reader.
   *
   * @param fields all text fields of the collection
   * @param pause a callback that is invoked periodically and may throw to abort the search
   */
  LiveDocsSearcher(
      IndexReader reader, List<Segment> segments, List<String> fields, Runnable pause) {
    super(reader);
    this.segments = segments;
    this.fields = fields;
    this.pause = pause;
    setQueryCache(null);
  }

  @Override
  public CollectionStatistics collectionStatistics(String field) throws IOException {
    LiveTermStatistics.Lengths fieldLengths = LiveTermStatistics.Lengths.NONE;
    long documents = 0;
    for (Segment each : segments) {
      fieldLengths = fieldLengths.plus(each.statistics.lengths(field, each.hidden));
      documents += each.statistics.documents() - each.hidden.length;
    }
    // Lucene requires positive counts even if only deleted documents still have the field.
    documents = Math.max(1, documents);
    long documentsWithField = Math.max(1, fieldLengths.documents());
    // Compute term rarity (IDF) against all documents, so that matches in a rarely used field are
    // not underweighted. Scale the total term count by the same factor to preserve the average
    // field length.
    long words =
        Math.max(fieldLengths.words(), documentsWithField) * documents / documentsWithField;
    return new CollectionStatistics(field, documents, documents, words, documents);
  }

  /**
   * Reports the term's highest document frequency in any text field. Otherwise, a common word would
   * seem rare in a field that few documents have.
   */
  @Override
  public TermStatistics termStatistics(Term term, int documents, long occurrences)
      throws IOException {
    String prefix = term.field().startsWith(TextIndex.WORDS) ? TextIndex.WORDS : TextIndex.LITERALS;
    // Lucene rejects a document frequency of 0.
    long highest = 1;
    for (String name : fields) {
      highest = Math.max(highest, docFreq(new Term(prefix + name, term.bytes())));
    }
    return new TermStatistics(term.bytes(), highest, highest);
  }

  private long docFreq(Term term) throws IOException {
    Long known = docFreqs.get(term);
    if (known != null) {
      return known;
    }
    long sum = 0;
    for (Segment each : segments) {
      sum += each.statistics.docFreq(term, each.hidden);
    }
    docFreqs.put(term, sum);
    return sum;
  }

  /** Returns the upper bound of a term's score, which is the same in every text field. */
  float maxScore(Term term) throws IOException {
    return getSimilarity()
        .scorer(1, collectionStatistics(term.field()), termStatistics(term, 1, 1))
        .score(Float.MAX_VALUE, 1);
  }

  /**
   * Returns the top hits, best first.
   *
   * @param filter a filter that is evaluated only for documents with a competitive score
   */
  List<SearchHit> topHits(Query query, int limit, Predicate<Bytes> filter) throws IOException {
    var collector = new TopHitsCollector(limit, filter);
    Weight weight = createWeight(rewrite(query), collector.scoreMode(), 1);
    // Lucene's own timeout is checked at intervals that grow without a limit.
    for (LeafReaderContext leaf : getLeafContexts()) {
      BulkScorer scorer = weight.bulkScorer(leaf);
      LeafCollector hits = collector.getLeafCollector(leaf);
      int next = 0;
      while (scorer != null && next < leaf.reader().maxDoc()) {
        pause.run();
        int end = Math.min(next + DOCUMENTS_PER_PAUSE, leaf.reader().maxDoc());
        next = scorer.score(hits, leaf.reader().getLiveDocs(), next, end);
      }
    }
    return List.copyOf(collector.found);
  }

  /** Collects the top hits across all segments, which are searched sequentially. */
  private final class TopHitsCollector implements Collector {
    private final int limit;
    private final Predicate<Bytes> filter;
    private final TreeSet<SearchHit> found = new TreeSet<>(SearchHit.ORDER);

    TopHitsCollector(int limit, Predicate<Bytes> filter) {
      this.limit = limit;
      this.filter = filter;
    }

    @Override
    public ScoreMode scoreMode() {
      return ScoreMode.TOP_SCORES;
    }

    @Override
    public LeafCollector getLeafCollector(LeafReaderContext leaf) {
      var keys = new SegmentKeyReader(leaf);
      int[] hidden = segments.get(leaf.ord).hidden;
      return new LeafCollector() {
        private @Nullable Scorable scorer;

        @Override
        public void setScorer(Scorable next) throws IOException {
          scorer = next;
          updateMinScore(next);
        }

        @Override
        public void collect(int document) throws IOException {
          if (++matches % MATCHES_PER_PAUSE == 0) {
            pause.run();
          }
          Scorable current = Objects.requireNonNull(scorer);
          double score = current.score();
          if ((found.size() == limit && score < found.last().score())
              || Arrays.binarySearch(hidden, document) >= 0) {
            return;
          }
          var next = new SearchHit(score, keys.of(document));
          if ((found.size() == limit && SearchHit.ORDER.compare(next, found.last()) >= 0)
              || !filter.test(next.id())) {
            return;
          }
          found.add(next);
          if (found.size() > limit) {
            found.removeLast();
          }
          updateMinScore(current);
        }
      };
    }

    private void updateMinScore(Scorable scorer) throws IOException {
      if (found.size() == limit) {
        scorer.setMinCompetitiveScore((float) found.last().score());
      }
    }
  }
}
