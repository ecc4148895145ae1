package io.quorate.server.storage.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.apache.lucene.document.KnnFloatVectorField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.MergeScheduler;
import org.apache.lucene.index.NoMergeScheduler;
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.index.SerialMergeScheduler;
import org.apache.lucene.index.TieredMergePolicy;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.KnnFloatVectorQuery;
import org.apache.lucene.store.ByteBuffersDirectory;
import org.apache.lucene.store.Directory;
import org.junit.jupiter.api.Test;

class DeferredGraphMergePolicyTest {
  private static final String FIELD = "vector";

  /** Lucene itself omits the graph of a segment with fewer than about 650 vectors. */
  private static final int FLUSH_SIZE = 700;

  private final Directory directory = new ByteBuffersDirectory();
  private final Random random = new Random(1);
  private final DeferredGraphMergePolicy policy =
      new DeferredGraphMergePolicy(new TieredMergePolicy(), 2 * FLUSH_SIZE);

  private record Segment(int vectors, boolean hasGraph) {}

  private IndexWriter open(MergeScheduler scheduler) throws IOException {
    return new IndexWriter(
        directory,
        new IndexWriterConfig()
            .setCodec(
                new HighDimensionCodec(new WideVectors(Long.MAX_VALUE, policy::isBulkLoading)))
            .setMaxFullFlushMergeWaitMillis(0)
            .setMergePolicy(policy)
            .setMergeScheduler(scheduler));
  }

  /** Writes one segment, and returns its last vector. */
  private float[] flush(IndexWriter writer) throws IOException {
    var vector = new float[2];
    for (var i = 0; i < FLUSH_SIZE; i++) {
      vector = new float[] {random.nextFloat(), random.nextFloat()};
      writer.addDocument(List.of(new KnnFloatVectorField(FIELD, vector)));
    }
    writer.flush();
    writer.maybeMerge();
    return vector;
  }

  private static List<Segment> segments(IndexWriter writer) throws IOException {
    try (var reader = DirectoryReader.open(writer)) {
      return reader.leaves().stream().map(leaf -> describe((SegmentReader) leaf.reader())).toList();
    }
  }

  private static Segment describe(SegmentReader segment) {
    var field = segment.getFieldInfos().fieldInfo(FIELD);
    var sizes = segment.getVectorReader().getOffHeapByteSize(field);
    return new Segment(segment.maxDoc(), sizes.getOrDefault("vex", 0L) > 0);
  }

  @Test
  void aBulkLoadBuildsAGraphOnceASegmentIsFullAndWhenItEnds() throws IOException {
    try (var writer = open(new SerialMergeScheduler())) {
      policy.setBulkLoading(true);
      flush(writer);
      flush(writer);
      assertEquals(List.of(new Segment(700, false), new Segment(700, false)), segments(writer));
      flush(writer);
      assertEquals(List.of(new Segment(1400, true), new Segment(700, false)), segments(writer));
      assertFalse(policy.isSaturated());
      policy.setBulkLoading(false);
      writer.maybeMerge();
      assertEquals(List.of(new Segment(1400, true), new Segment(700, true)), segments(writer));
    }
  }

  @Test
  void isSaturatedWhileAFullSegmentWaitsForItsGraph() throws IOException {
    try (var writer = open(NoMergeScheduler.INSTANCE)) {
      policy.setBulkLoading(true);
      flush(writer);
      flush(writer);
      assertFalse(policy.isSaturated());
      flush(writer);
      assertTrue(policy.isSaturated());
      assertEquals(2, writer.getMergingSegments().size());
      writer.rollback();
    }
  }

  @Test
  void aSegmentWithoutAGraphIsSearchableAndGetsOneAfterARestart() throws IOException {
    try (var writer = open(new SerialMergeScheduler())) {
      policy.setBulkLoading(true);
      var query = new KnnFloatVectorQuery(FIELD, flush(writer), 1);
      try (var reader = DirectoryReader.open(writer)) {
        assertEquals(FLUSH_SIZE - 1, new IndexSearcher(reader).search(query, 1).scoreDocs[0].doc);
      }
    }
    policy.setBulkLoading(false);
    try (var writer = open(new SerialMergeScheduler())) {
      writer.maybeMerge();
      assertEquals(List.of(new Segment(700, true)), segments(writer));
    }
  }
}
