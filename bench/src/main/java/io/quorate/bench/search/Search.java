package io.quorate.bench.search;

import io.quorate.bench.turns.Arguments;
import io.quorate.bench.turns.Machine;
import io.quorate.bench.turns.Say;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToDoubleFunction;

/**
 * Searches in the engine beside Lucene alone and hnswlib; then loads the same vectors into both
 * stores, and searches and inserts in turns.
 */
public final class Search {
  private static final double RECALL = 0.98;

  /** What the product must reach, in searches and inserts per processor second of the servers. */
  private static final double SEARCHES = 3;

  private static final double INSERTS = 2;

  /** One call, with a number that no other has. */
  private interface Use {
    void of(Vectors store, int number) throws Exception;
  }

  private final Path folder;
  private final Options options;
  private final Corpus corpus;
  private final AtomicInteger next = new AtomicInteger();
  private boolean isReached = true;

  private Search(Path folder, Options options) throws Exception {
    this.folder = folder;
    this.options = options;
    this.corpus =
        options.from == null
            ? Corpus.mixture(options.documents, options.dimension)
            : Corpus.read(options.from);
  }

  /** The folder for data, then options. */
  public static void main(String[] arguments) {
    var rest = List.of(arguments).subList(1, arguments.length);
    var options = Arguments.orExit("bench/search", () -> new Options(rest));
    try {
      System.exit(new Search(Path.of(arguments[0]).toAbsolutePath(), options).run() ? 0 : 1);
    } catch (Exception | AssertionError e) {
      Say.line("it cannot be measured: %s", e);
      System.exit(3);
    }
  }

  private boolean run() throws Exception {
    System.out.println(Machine.of(folder));
    System.out.printf("%,d vectors of %d dimensions%n", corpus.vectors.size(), corpus.dimension());
    if (options.parts.contains("engine")) {
      isReached &= new EngineAlone(folder.resolve("engine"), corpus).isReached();
      Hnswlib.measure(corpus);
    }
    if (options.parts.contains("stores")) {
      try (var quorate = new QuorateVectors(folder.resolve("quorate"), corpus.dimension())) {
        var keys = new KeyWrites(quorate, options);
        keys.alone();
        Say.line("quorate: loading");
        quorate.load(corpus.vectors);
        isReached &= keys.areServedWhile("indexes are made", () -> Idle.await(quorate::cpuNanos));
        try (var arcade = new ArcadeVectors(folder.resolve("arcadedb"), corpus.dimension())) {
          compare(quorate, arcade);
        }
        isReached &= keys.areServedBeside(() -> insert(quorate, next.incrementAndGet()), corpus);
        quorate.printMemory();
        isReached &= quorate.keepsItsIndexes(corpus);
      }
    }
    return isReached;
  }

  private void compare(QuorateVectors quorate, ArcadeVectors arcade) throws Exception {
    var stores = List.of(quorate, arcade);
    Say.line("arcadedb: loading");
    arcade.load(corpus.vectors);

    var recall = corpus.recall(quorate::nearest);
    System.out.printf("quorate    recall@%d %.3f, wanted %.2f%n", Corpus.K, recall, RECALL);
    isReached &= recall >= RECALL;
    arcade.matchRecall(corpus, recall);
    Idle.await(arcade::cpuNanos);

    // One kind after the other: what is inserted is indexed later, and not for a search.
    var questions = corpus.questions;
    compare(
        stores,
        "searches",
        SEARCHES,
        (store, n) -> store.nearest(questions.get(n % questions.size())));
    compare(stores, "inserts", INSERTS, this::insert);
  }

  private void insert(Vectors store, int number) throws Exception {
    store.insert(number, corpus.another(number));
  }

  private void compare(List<Vectors> stores, String what, double wanted, Use use) throws Exception {
    var figures = List.<List<Rate>>of(new ArrayList<>(), new ArrayList<>());
    for (var round = 0; round <= options.rounds; round++) {
      Say.line("%s, %s", what, round == 0 ? "warm-up" : "round " + round + " of " + options.rounds);
      for (var i = 0; i < stores.size(); i++) {
        var store = stores.get(i);
        var time = round == 0 ? options.warmUp : options.round;
        var rate = Rate.of(store, time, () -> use.of(store, next.incrementAndGet()));
        if (round > 0) {
          figures.get(i).add(rate);
        }
      }
    }
    for (var i = 0; i < stores.size(); i++) {
      System.out.printf(
          "%-10s %-9s %,8.0f per processor second of the servers, %,8.0f a second%n",
          stores.get(i).name(),
          what,
          median(figures.get(i), Rate::perCpuSecond),
          median(figures.get(i), Rate::perSecond));
    }
    var ratio =
        median(figures.getFirst(), Rate::perCpuSecond)
            / median(figures.getLast(), Rate::perCpuSecond);
    System.out.printf("%-10s %-9s %.2f x, wanted %.1f x%n", "ratio", what, ratio, wanted);
    isReached &= ratio >= wanted;
  }

  private static double median(List<Rate> rounds, ToDoubleFunction<Rate> figure) {
    return rounds.stream().mapToDouble(figure).sorted().toArray()[rounds.size() / 2];
  }
}
