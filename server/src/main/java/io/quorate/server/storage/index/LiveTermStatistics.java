package io.quorate.server.storage.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.NumericDocValues;
import org.apache.lucene.index.PostingsEnum;
import org.apache.lucene.index.Term;
import org.apache.lucene.index.Terms;
import org.apache.lucene.index.TermsEnum;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.util.Bits;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.SmallFloat;

/**
 * Computes the term statistics for scoring from the live documents of one segment. Lucene's own
 * statistics include deleted documents until a merge, which happens at a different time on each
 * node. Thread-safe while the segment is open.
 */
final class LiveTermStatistics {
  /** Keeps the cached document frequencies to about one byte of heap per document. */
  private static final int DOCUMENTS_PER_CACHED_TERM = 128;

  /**
   * The number of documents that have a field, and the field's total number of terms. The total is
   * approximate, because it is derived from Lucene's norms.
   */
  record Lengths(long documents, long words) {
    static final Lengths NONE = new Lengths(0, 0);

    Lengths plus(Lengths other) {
      return new Lengths(documents + other.documents, words + other.words);
    }

    Lengths minus(Lengths other) {
      return new Lengths(documents - other.documents, words - other.words);
    }
  }

  private final LeafReader segment;
  private final int[] deletedDocs;

  /**
   * The document and term counts of each field, including deleted documents. The map is shared by
   * all readers of the same Lucene segment.
   */
  private final Map<String, Lengths> all;

  private final Map<String, Lengths> live = new ConcurrentHashMap<>();
  private final Map<Term, Integer> docFreqCache = new ConcurrentHashMap<>();

  private LiveTermStatistics(LeafReader segment, Map<String, Lengths> all) {
    this.segment = segment;
    this.all = all;
    Bits liveDocs = segment.getLiveDocs();
    this.deletedDocs = new int[segment.numDeletedDocs()];
    int next = 0;
    for (int id = 0; next < deletedDocs.length; id++) {
      if (liveDocs != null && !liveDocs.get(id)) {
        deletedDocs[next++] = id;
      }
    }
  }

  static LiveTermStatistics of(LeafReader segment) {
    return new LiveTermStatistics(segment, new ConcurrentHashMap<>());
  }

  /**
   * Returns the statistics of a segment, reusing cached values if {@code known} has an instance for
   * the same segment.
   */
  static LiveTermStatistics of(LeafReader segment, List<LiveTermStatistics> known) {
    for (LiveTermStatistics each : known) {
      if (each.segment.getCoreCacheHelper().getKey() == segment.getCoreCacheHelper().getKey()) {
        return each.segment.getReaderCacheHelper().getKey()
                == segment.getReaderCacheHelper().getKey()
            ? each
            : new LiveTermStatistics(segment, each.all);
      }
    }
    return of(segment);
  }

  int documents() {
    return segment.numDocs();
  }

  /**
   * Returns how many non-deleted documents have the field, and the total number of terms in that
   * field.
   *
   * @param hidden the sorted IDs of additional documents to exclude
   */
  Lengths lengths(String field, int[] hidden) throws IOException {
    Lengths found = live.get(field);
    if (found == null) {
      Lengths total = all.get(field);
      if (total == null) {
        total = lengths(field);
        all.put(field, total);
      }
      found = total.minus(lengthsOf(field, deletedDocs));
      live.put(field, found);
    }
    return found.minus(lengthsOf(field, hidden));
  }

  private Lengths lengths(String field) throws IOException {
    Lengths sum = Lengths.NONE;
    NumericDocValues norms = segment.getNormValues(field);
    if (norms != null) {
      long words = 0;
      long documents = 0;
      while (norms.nextDoc() != DocIdSetIterator.NO_MORE_DOCS) {
        documents++;
        words += words(norms);
      }
      sum = new Lengths(documents, words);
    }
    return sum;
  }

  private Lengths lengthsOf(String field, int[] documents) throws IOException {
    NumericDocValues norms = documents.length == 0 ? null : segment.getNormValues(field);
    long words = 0;
    long found = 0;
    for (int i = 0; norms != null && i < documents.length; i++) {
      if (norms.advanceExact(documents[i])) {
        found++;
        words += words(norms);
      }
    }
    return new Lengths(found, words);
  }

  private static int words(NumericDocValues norms) throws IOException {
    return SmallFloat.byte4ToInt((byte) norms.longValue());
  }

  /**
   * Returns the number of non-deleted documents that contain the term, excluding those whose IDs
   * are in {@code hidden}.
   */
  int docFreq(Term term, int[] hidden) throws IOException {
    Integer found = docFreqCache.get(term);
    if (found == null) {
      found = segment.docFreq(term) - countIn(term, deletedDocs);
      if (docFreqCache.size() > segment.maxDoc() / DOCUMENTS_PER_CACHED_TERM) {
        docFreqCache.clear();
      }
      docFreqCache.put(term, found);
    }
    return found - countIn(term, hidden);
  }

  private int countIn(Term term, int[] documents) throws IOException {
    PostingsEnum postings =
        documents.length == 0 ? null : segment.postings(term, PostingsEnum.NONE);
    int count = 0;
    int at = -1;
    for (int i = 0; postings != null && i < documents.length; i++) {
      if (at < documents[i]) {
        at = postings.advance(documents[i]);
      }
      if (at == documents[i]) {
        count++;
      }
    }
    return count;
  }

  /** Returns the sorted Lucene document IDs of the live documents with the given keys. */
  int[] find(Iterable<String> ids) throws IOException {
    Terms keys = segment.terms(CollectionIndex.KEY);
    if (keys == null) {
      return new int[0];
    }
    Bits liveDocs = segment.getLiveDocs();
    TermsEnum terms = keys.iterator();
    PostingsEnum postings = null;
    var found = new ArrayList<Integer>();
    for (String id : ids) {
      if (terms.seekExact(new BytesRef(id))) {
        postings = terms.postings(postings, PostingsEnum.NONE);
        for (int at = postings.nextDoc();
            at != DocIdSetIterator.NO_MORE_DOCS;
            at = postings.nextDoc()) {
          if (liveDocs == null || liveDocs.get(at)) {
            found.add(at);
          }
        }
      }
    }
    int[] docIds = found.stream().mapToInt(Integer::intValue).toArray();
    Arrays.sort(docIds);
    return docIds;
  }
}
