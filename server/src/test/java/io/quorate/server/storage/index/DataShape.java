package io.quorate.server.storage.index;

import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Distributions of vectors, each of which is difficult for an approximate index in its own way. */
enum DataShape {
  /** Like sentence embeddings: unit vectors in overlapping topics, with few degrees of freedom. */
  EMBEDDINGS {
    @Override
    Source source(Space space) {
      var topics = space.directions(50);
      var variation = space.subspace(16);
      return Source.of(() -> {
        int topic = space.random.nextInt(topics.size());
        var noise = sum(variation.get(), 0.3, space.direction());
        return new Point(unit(sum(topics.get(topic), 0.7, noise)), topic);
      });
    }
  },

  /** Two groups whose distance is 300 times their radius, which defeats quantization. */
  DISTANT_GROUPS {
    @Override
    Source source(Space space) {
      var offset = space.direction();
      var variation = space.subspace(16);
      return Source.of(() -> {
        int group = space.random.nextInt(2);
        return new Point(sum(variation.get(), 300 * group, offset), group);
      });
    }
  },

  /** Like recommendation vectors: a common direction and log-normal lengths, but any query. */
  UNEVEN_LENGTHS {
    @Override
    Source source(Space space) {
      var variation = space.subspace(48);
      var common = variation.get();
      return new Source(
          () -> {
            double length = Math.exp(space.random.nextGaussian());
            return new Point(times(length, unit(sum(variation.get(), 1.5, common))));
          },
          () -> new Point(variation.get()));
    }
  },

  /** Eight separate clusters, with few edges between them. */
  CLUSTERS {
    @Override
    Source source(Space space) {
      var variation = space.subspace(32);
      var centers = Stream.generate(variation).limit(8).toList();
      return Source.of(() -> {
        int cluster = space.random.nextInt(centers.size());
        return new Point(sum(centers.get(cluster), 0.3, variation.get()), cluster);
      });
    }
  },

  /** Vectors that are so far from the origin that all cosines round to 1 as floats. */
  LARGE_OFFSET {
    @Override
    Source source(Space space) {
      var offset = space.direction();
      var variation = space.subspace(16);
      return Source.of(() -> new Point(sum(variation.get(), 10_000, offset)));
    }
  },

  /** Embeddings of which a tenth are almost equal copies of two. The queries are such copies. */
  NEAR_DUPLICATES {
    @Override
    Source source(Space space) {
      var embeddings = EMBEDDINGS.source(space).documents();
      var originals = Stream.generate(embeddings).limit(2).toList();
      var variation = space.subspace(16);
      Supplier<Point> copies =
          () -> {
            var original = originals.get(space.random.nextInt(originals.size()));
            return new Point(sum(original.vector(), 0.001, variation.get()), original.group());
          };
      return new Source(() -> (space.random.nextInt(10) == 0 ? copies : embeddings).get(), copies);
    }
  },

  /** Features in different units: one dimension is about a thousand times as wide as the rest. */
  DOMINANT_DIMENSION {
    @Override
    Source source(Space space) {
      var variation = space.subspace(16);
      return Source.of(() -> {
        var vector = variation.get();
        vector[0] = 100 * space.random.nextGaussian();
        return new Point(vector);
      });
    }
  },

  /** Counts of a few words, which are mostly zero and have many equal distances. */
  SPARSE_COUNTS {
    @Override
    Source source(Space space) {
      var vocabularies =
          Stream.generate(() -> space.random.ints(24, 0, space.dimension).toArray())
              .limit(20)
              .toList();
      return Source.of(() -> {
        int topic = space.random.nextInt(vocabularies.size());
        var vector = new double[space.dimension];
        space.random.ints(8, 0, 24).forEach(word -> vector[vocabularies.get(topic)[word]]++);
        return new Point(vector, topic);
      });
    }
  },

  /** Lengths that span eight orders of magnitude. */
  MIXED_SCALES {
    @Override
    Source source(Space space) {
      var variation = space.subspace(16);
      return Source.of(
          () -> new Point(times(Math.pow(10, space.random.nextDouble(-4, 4)), variation.get())));
    }
  },

  /** Independent random components. With no structure to follow, a graph needs more candidates. */
  NOISE {
    @Override
    Source source(Space space) {
      return Source.of(() -> new Point(space.direction()));
    }
  };

  /**
   * A generated vector.
   *
   * @param group the cluster or topic, or -1 if the shape has none
   */
  @SuppressWarnings("ArrayRecordComponent") // Points are never compared.
  record Point(double[] vector, int group) {
    Point(double[] vector) {
      this(vector, -1);
    }

    List<Float> floats() {
      return Arrays.stream(vector).mapToObj(component -> (float) component).toList();
    }
  }

  record Source(Supplier<Point> documents, Supplier<Point> queries) {
    static Source of(Supplier<Point> points) {
      return new Source(points, points);
    }
  }

  record Space(Random random, int dimension) {
    double[] direction() {
      var vector = new double[dimension];
      Arrays.setAll(vector, _ -> random.nextGaussian());
      return unit(vector);
    }

    List<double[]> directions(int count) {
      return Stream.generate(this::direction).limit(count).toList();
    }

    /** Returns a generator of Gaussian vectors of about unit length in a random subspace. */
    Supplier<double[]> subspace(int rank) {
      var basis = directions(rank);
      return () -> {
        var vector = new double[dimension];
        for (var axis : basis) {
          vector = sum(vector, random.nextGaussian() / Math.sqrt(rank), axis);
        }
        return vector;
      };
    }
  }

  abstract Source source(Space space);

  /** Returns {@code base + factor * other}. */
  private static double[] sum(double[] base, double factor, double[] other) {
    var sum = base.clone();
    for (var i = 0; i < sum.length; i++) {
      sum[i] += factor * other[i];
    }
    return sum;
  }

  private static double[] times(double factor, double[] vector) {
    return sum(new double[vector.length], factor, vector);
  }

  private static double[] unit(double[] vector) {
    return times(1 / Math.sqrt(Arrays.stream(vector).map(x -> x * x).sum()), vector);
  }
}
