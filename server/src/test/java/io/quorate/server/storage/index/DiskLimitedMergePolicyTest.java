package io.quorate.server.storage.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.lucene.document.BinaryDocValuesField;
import org.apache.lucene.index.ConcurrentMergeScheduler;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.TieredMergePolicy;
import org.apache.lucene.store.ByteBuffersDirectory;
import org.apache.lucene.store.Directory;
import org.apache.lucene.store.FilterDirectory;
import org.apache.lucene.store.IOContext;
import org.apache.lucene.store.IndexOutput;
import org.apache.lucene.util.BytesRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DiskLimitedMergePolicyTest {
  private static final int MB = 1_000_000;

  private final SplittableRandom random = TestSeed.random("disk-limited-merges");
  private final DiskLimitedMergePolicy policy = new DiskLimitedMergePolicy(new TieredMergePolicy());
  private final ConcurrentMergeScheduler scheduler = new SharedMergeScheduler();
  private volatile long spareBytes;
  private volatile Runnable duringMerge = () -> {};
  private IndexWriter writer;

  private final Directory directory =
      new FilterDirectory(new ByteBuffersDirectory()) {
        @Override
        public IndexOutput createOutput(String name, IOContext context) throws IOException {
          if (context.context() == IOContext.Context.MERGE) {
            duringMerge.run();
          }
          return super.createOutput(name, context);
        }
      };

  @BeforeEach
  void writeSegments() throws IOException {
    policy.limitTo(() -> spareBytes);
    writer =
        new IndexWriter(
            directory, new IndexWriterConfig().setMergePolicy(policy).setMergeScheduler(scheduler));
    for (int size : List.of(4 * MB, MB, MB)) {
      var bytes = new byte[size];
      random.nextBytes(bytes);
      writer.addDocument(List.of(new BinaryDocValuesField("value", new BytesRef(bytes))));
      writer.commit();
    }
  }

  @AfterEach
  void close() throws IOException {
    writer.close();
  }

  @Test
  void mergesAsManySegmentsAsFit() throws IOException {
    assertEquals(3, segmentsAfterMerging(3 * MB));
    assertEquals(2, segmentsAfterMerging(5 * MB));
    assertEquals(1, segmentsAfterMerging(13 * MB));
  }

  @Test
  void abortsAMergeThatLosesItsSpaceAndDoesNotRepeatIt() throws IOException {
    List<String> files = List.of(directory.listAll());
    duringMerge =
        () -> {
          spareBytes = MB;
          policy.abortOversized();
        };
    assertEquals(3, segmentsAfterMerging(5 * MB));
    assertEquals(files, List.of(directory.listAll()));
    assertTrue(writer.isOpen());
    duringMerge = () -> {};
    assertEquals(3, segmentsAfterMerging(5 * MB));
    assertEquals(1, segmentsAfterMerging(100 * MB));
  }

  private int segmentsAfterMerging(long spare) throws IOException {
    spareBytes = spare;
    writer.forceMerge(1, false);
    scheduler.sync();
    try (var reader = DirectoryReader.open(writer)) {
      return reader.leaves().size();
    }
  }
}
