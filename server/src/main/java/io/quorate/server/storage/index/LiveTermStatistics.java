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
 * What scores of words depend on, counted in those documents of a segment that exist. Lucene itself
 * counts deleted ones until they are merged away, which is at another time on every node. Any
 * thread, while the segment is open.
 */
final class LiveTermStatistics {
  /** Terms that are remembered. */
  private static final int TERMS = 10_000;

  /** How many documents have a field, and how many words they have there, as roughly as scores. */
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
  private final int[] dead;

  /**
   * By field; of all documents, shared by what a segment was before and after some were deleted.
   */
  private final Map<String, Lengths> all;

  private final Map<String, Lengths> live = new ConcurrentHashMap<>();
  private final Map<Term, Integer> having = new ConcurrentHashMap<>();

  private LiveTermStatistics(LeafReader segment, Map<String, Lengths> all) {
    this.segment = segment;
    this.all = all;
    Bits exists = segment.getLiveDocs();
    this.dead = new int[segment.numDeletedDocs()];
    int next = 0;
    for (int id = 0; next < dead.length; id++) {
      if (exists != null && !exists.get(id)) {
        dead[next++] = id;
      }
    }
  }

  static LiveTermStatistics of(LeafReader segment) {
    return new LiveTermStatistics(segment, new ConcurrentHashMap<>());
  }

  /**
   * @param known may be of the same segment, and is then used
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
   * @param hidden documents that do not count either, in their order
   */
  Lengths lengths(String field, int[] hidden) throws IOException {
    Lengths found = live.get(field);
    if (found == null) {
      Lengths whole = all.get(field);
      if (whole == null) {
        whole = lengths(field);
        all.put(field, whole);
      }
      found = whole.minus(lengthsOf(field, dead));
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

  /** How many documents have the word, without the hidden ones. */
  int having(Term word, int[] hidden) throws IOException {
    Integer found = having.get(word);
    if (found == null) {
      found = segment.docFreq(word) - countIn(word, dead);
      if (having.size() >= TERMS) {
        having.clear();
      }
      having.put(word, found);
    }
    return found - countIn(word, hidden);
  }

  private int countIn(Term word, int[] documents) throws IOException {
    PostingsEnum holders = documents.length == 0 ? null : segment.postings(word, PostingsEnum.NONE);
    int count = 0;
    int at = -1;
    for (int i = 0; holders != null && i < documents.length; i++) {
      if (at < documents[i]) {
        at = holders.advance(documents[i]);
      }
      if (at == documents[i]) {
        count++;
      }
    }
    return count;
  }

  /** Where the documents with these keys are that exist, in their order. */
  int[] find(Iterable<String> ids) throws IOException {
    Terms keys = segment.terms(CollectionIndex.KEY);
    if (keys == null) {
      return new int[0];
    }
    Bits exists = segment.getLiveDocs();
    TermsEnum terms = keys.iterator();
    PostingsEnum holders = null;
    var found = new ArrayList<Integer>();
    for (String id : ids) {
      if (terms.seekExact(new BytesRef(id))) {
        holders = terms.postings(holders, PostingsEnum.NONE);
        for (int at = holders.nextDoc();
            at != DocIdSetIterator.NO_MORE_DOCS;
            at = holders.nextDoc()) {
          if (exists == null || exists.get(at)) {
            found.add(at);
          }
        }
      }
    }
    int[] places = found.stream().mapToInt(Integer::intValue).toArray();
    Arrays.sort(places);
    return places;
  }
}
