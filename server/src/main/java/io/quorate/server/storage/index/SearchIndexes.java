package io.quorate.server.storage.index;

import io.quorate.document.DistinctVectors;
import io.quorate.document.SearchIndex;
import io.quorate.document.TextFields;
import io.quorate.proto.v1.IndexProgress;
import io.quorate.server.storage.state.StateAccess;
import io.quorate.store.CorruptStateException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The indexes that this node has beside a group's state. */
public final class SearchIndexes implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SearchIndexes.class);

  /** With fewer documents all vectors are compared as quickly. */
  private static final int LEAST_VECTORS = 2_000;

  /** Changes of any kind that a search reads in its stead before an index is hurried. */
  private static final int UNREAD = 10_000;

  /** It takes long to read words. */
  private static final int LEAST_WORDS = 1;

  private final IndexManager<DistinctVectors, VectorIndex> vectors;
  private final IndexManager<TextFields, TextIndex> words;

  /**
   * @param folder of the group
   * @param diskIsFull while it is, no index is made anew
   * @param corrupt told when the state is found to be damaged
   */
  public SearchIndexes(
      Path folder,
      StateAccess state,
      BooleanSupplier diskIsFull,
      Consumer<CorruptStateException> corrupt) {
    this.vectors =
        new IndexManager<>(
            new IndexManager.Kind<>(
                "vectors", DistinctVectors.class, LEAST_VECTORS, true, VectorIndex::new),
            folder,
            state,
            diskIsFull,
            corrupt);
    this.words =
        new IndexManager<>(
            new IndexManager.Kind<>("words", TextFields.class, LEAST_WORDS, false, TextIndex::new),
            folder,
            state,
            diskIsFull,
            corrupt);
  }

  /**
   * For searches of one state.
   *
   * @param generation of the state, see {@link StateAccess#generation}
   */
  public SearchIndex of(long generation) {
    return new SearchIndex() {
      @Override
      public @Nullable Vectors vectors(long collection, long changes) {
        VectorIndex index = vectors.get(collection);
        if (index == null) {
          return null;
        }
        Vectors part = index.part(generation, changes);
        if (part == null
            || part.touched().size() > LEAST_VECTORS
            || changes - part.changes() > UNREAD) {
          vectors.miss();
        }
        return part;
      }

      @Override
      public @Nullable Words words(long collection, long changes) {
        TextIndex index = words.get(collection);
        return index == null ? null : index.part(generation, changes);
      }

      @Override
      public Words noWords() {
        return new TextSearcher(null, () -> {});
      }

      @Override
      public List<IndexProgress> progress(long collection) {
        return Stream.of(vectors, words).flatMap(each -> each.progress(collection)).toList();
      }
    };
  }

  /**
   * Links their files into a folder, to be sent to another node with the state. Any thread.
   *
   * @return the links of each index that can be had now
   */
  public List<List<Path>> link(Path into) {
    return Stream.of(vectors, words).flatMap(each -> each.link(into).stream()).toList();
  }

  /** Whether a file that comes with a state is one of those that {@link #link} gave. */
  public static boolean isFile(String name) {
    return ReceivedIndexes.isName(name);
  }

  /**
   * Takes over what {@link #link} gave, for the state that is opened next. What cannot be taken is
   * made anew.
   *
   * @param from may have other files, too
   * @param group its folder
   */
  public static void receive(Path from, Path group) {
    try {
      ReceivedIndexes.unpack(from, group);
    } catch (IOException e) {
      LOG.warn("indexes that came with a full sync are made anew", e);
    }
  }

  /** Keeps what the indexes have for the next start. */
  @Override
  public void close() {
    vectors.close();
    words.close();
  }
}
