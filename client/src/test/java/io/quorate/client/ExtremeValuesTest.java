package io.quorate.client;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.internal.DurationText;
import io.quorate.client.recipes.LeaderSelector;
import io.quorate.client.recipes.PrefixCache;
import io.quorate.client.recipes.Registration;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Passes extreme values to every public parameter that is a duration, an int or a long. */
@Timeout(60)
class ExtremeValuesTest {
  private static final Duration SHORTEST = ofSeconds(Long.MIN_VALUE);
  private static final Duration LONGEST = ofSeconds(Long.MAX_VALUE, 999_999_999);
  private static final long MAX = Long.MAX_VALUE;

  /**
   * The range of each parameter. The first rule whose pattern matches TYPE.METHOD#INDEX applies.
   */
  private static final List<Rule> RULES =
      List.of(
          new Rule(
              ".*\\.(withTimeout|timeout|awaitReady|transferLeadership)#.",
              "timeout",
              ofMillis(1),
              ofDays(24)),
          new Rule("(Consistency.bounded|Bounded.new)#0", "staleness", ofMillis(1), ofDays(24)),
          new Rule("Admin.isolateLeader#0", "duration", ofMillis(1), ofSeconds(60)),
          new Rule("(PutOptions.withTtl|Op.put)#.", "ttl", ofMillis(1), ofDays(3653)),
          new Rule("Auth.createToken#1", "ttl", ofMillis(1), ofDays(36_525)),
          new Rule(".*\\.(grant#.|withTtl#0|start#3)", "ttl", ofSeconds(1), ofDays(31)),
          new Rule(".*\\.(withGracePeriod#0|start#4)", "gracePeriod", Duration.ZERO, ofSeconds(5)),
          new Rule("ReplicationSettings.*", "interval", Duration.ZERO, Duration.ofHours(1)),
          // As in the JDK, a wait may have any length, and does not block unless it is positive.
          new Rule(
              ".*\\.(poll|tryAcquire|tryCampaign|awaitCurrent|awaitRegistered)#.",
              "",
              SHORTEST,
              LONGEST),
          new Rule(
              "(DocumentQuery.withLimit|Op.deleteRange|.*\\.nearest|.*\\.search)#.",
              "limit",
              1,
              1000),
          new Rule("(ScanOptions.withLimit|Admin.elections)#0", "limit", 0, MAX),
          new Rule("SearchOptions.withOffset#0", "offset", 0, 990),
          new Rule(".*\\.withCandidates#0", "candidates", 0, 10_000),
          new Rule("ScanOptions.withPageBytes#0", "pageBytes", 0, 4 << 20),
          new Rule("CollectionOptions.vectors#0", "dimension", 0, 4096),
          new Rule("Embedder.hashing#0", "dimension", 1, 4096),
          new Rule("HistoryRecording.withCapacity#0", "capacity", 1, MAX),
          new Rule("QuorateClientBuilder.maxInFlight#0", "max-in-flight", 1, 1_000_000),
          new Rule("QuorateClientBuilder.maxInFlightBytes#0", "max-in-flight-bytes", 4 << 20, MAX),
          new Rule("Replication.setMode#1", "syncQuorum", 0, 30),
          new Rule("ReplicationSettings.withLogSize#0", "logSize", 1000, 1_000_000_000),
          new Rule("UserLimits.withMaxStreams#0", "maxStreams", 0, MAX),
          new Rule("UserLimits.withRequestsPerSecond#0", "requestsPerSecond", 0, MAX),
          new Rule("WriteConcern.members#0", "members", 1, MAX),
          new Rule("RestorePoint.new#2", "term", 1, MAX),
          new Rule("RestorePoint.new#3", "index", 0, MAX),
          new Rule("(PutOptions.ifVersion|OfNumber.*)#0", "version", 0, MAX),
          new Rule(".*\\.(ifVersion|replace)#.", "version", 1, MAX),
          new Rule(".*\\.ifCreateRevision#0", "revision", 0, MAX),
          new Rule("(.*Revision|.*Kv.get)#.", "revision", 1, MAX),
          // IDs use all 64 bits, and a stored document holds what a server has reported.
          new Rule(
              "(.*Leases.*|PutOptions.withLeaseId|Op.put|OperationId.new|Document.stored)#.",
              "",
              Long.MIN_VALUE,
              MAX));

  private record Rule(String pattern, String name, Object min, Object max) {
    Rule(String pattern, String name, long min, long max) {
      this(pattern, name, (Object) min, (Object) max);
    }

    boolean appliesTo(String parameter, Class<?> type) {
      return parameter.matches(pattern) && (min instanceof Duration) == (type == Duration.class);
    }

    boolean allows(Object value) {
      if (value instanceof Duration duration) {
        return duration.compareTo((Duration) min) >= 0
            && duration.compareTo((Duration) max) <= 0
            && (!name.equals("interval") || duration.toNanosPart() == 0);
      }
      long number = ((Number) value).longValue();
      return (number >= (long) min && number <= (long) max)
          || (name.equals("logSize") && number == 0);
    }

    String message(Class<?> type) {
      if (min instanceof Duration shortest) {
        return "%s must be from %s to %s"
            .formatted(name, DurationText.format(shortest), DurationText.format((Duration) max));
      }
      long largest = Math.min((long) max, type == int.class ? Integer.MAX_VALUE : MAX);
      return name + " must be from " + min + " to " + largest;
    }

    /** Returns the extremes of the type, and the values on both sides of each bound. */
    Stream<?> values(Class<?> type) {
      if (min instanceof Duration shortest && max instanceof Duration longest) {
        var extremes =
            Stream.of(
                SHORTEST,
                ofMillis(-1),
                Duration.ZERO,
                Duration.ofNanos(1),
                ofMillis(1L << 32),
                ofMillis(MAX),
                LONGEST);
        return name.isEmpty()
            ? extremes
            : Stream.concat(
                extremes,
                Stream.of(shortest.minusNanos(1), shortest, longest, longest.plusNanos(1)));
      }
      long low = (long) min;
      long high = (long) max;
      var numbers =
          Stream.of(
              Long.MIN_VALUE,
              (long) Integer.MIN_VALUE,
              -1L,
              0L,
              (long) Integer.MAX_VALUE,
              1L << 32,
              MAX,
              low - 1,
              low,
              high,
              high + 1);
      return type == long.class
          ? numbers
          : numbers.filter(number -> number == number.intValue()).map(Long::intValue);
    }
  }

  private final FakeCluster cluster = new FakeCluster(1);
  private final QuorateClient client = cluster.client().build();

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  @Test
  void everyParameterIsCheckedBeforeAnythingIsSent() throws ReflectiveOperationException {
    var samples = samples();
    // A call that passes its checks now fails at once. One that does not must fail before that.
    client.close();
    var problems = new ArrayList<String>();
    var parameters = 0;
    for (var method : publicMethods()) {
      var types = method.getParameterTypes();
      for (var i = 0; i < types.length; i++) {
        var type = types[i];
        if (type != Duration.class && type != int.class && type != long.class) {
          continue;
        }
        parameters++;
        var parameter =
            "%s.%s#%d"
                .formatted(
                    method.getDeclaringClass().getSimpleName(),
                    method instanceof Method ? method.getName() : "new",
                    i);
        var rule =
            RULES.stream()
                .filter(each -> each.appliesTo(parameter, type))
                .findFirst()
                .orElseThrow(() -> new AssertionError("add the range of " + parameter));
        for (var value : rule.values(type).toList()) {
          var arguments = Stream.of(types).map(each -> sample(samples, each)).toArray();
          arguments[i] = value;
          if (parameter.equals("LeaderSelector.start#3") && types[4] == Duration.class) {
            arguments[4] = Duration.ZERO;
          }
          var error = call(method, samples, arguments);
          if (rule.allows(value)
              ? error.isPresent()
              : !error.orElse("").startsWith(rule.message(types[i]))) {
            problems.add(parameter + " with " + value + ": " + error.orElse("accepted"));
          }
        }
      }
    }
    assertEquals("", String.join("\n", problems));
    assertTrue(parameters > 80, "found only " + parameters + " parameters");
  }

  private static List<Executable> publicMethods() {
    return PublicApi.types().stream()
        .filter(type -> !QuorateException.class.isAssignableFrom(type))
        .<Executable>flatMap(type ->
            Stream.concat(Stream.of(type.getDeclaredMethods()), Stream.of(type.getConstructors())))
        .filter(method -> Modifier.isPublic(method.getModifiers()))
        .toList();
  }

  /** Returns a valid value of each type that is a receiver or a parameter. */
  private List<Object> samples() {
    var collection = client.collection("c");
    var watch = client.kv().watch("k");
    LeaderSelector.Task task = leadership -> {};
    try (var cache = PrefixCache.start(client, "k");
        var registration = Registration.start(client, "k", "v", ofSeconds(10))) {
      return List.of(
          "k",
          Bytes.utf8("k"),
          new float[] {1},
          Map.of(),
          ofSeconds(10),
          Filter.all(),
          Document.of("d"),
          DistanceMetric.DOT,
          ReplicationMode.SYNC,
          DataLoss.ACCEPT,
          task,
          client,
          QuorateClient.builder(),
          client.kv(),
          client.kv().async(),
          collection,
          collection.async(),
          collection.withEmbeddings(Embedder.hashing(1), "text"),
          client.leases(),
          client.leases().async(),
          client.locks(),
          client.elections(),
          client.admin(),
          client.admin().auth(),
          client.replication(),
          watch,
          watch.open(),
          cache,
          registration,
          PutOptions.defaults(),
          DeleteOptions.defaults(),
          ScanOptions.all(),
          SearchOptions.nearest(10),
          DocumentQuery.where(Filter.all()),
          CollectionOptions.documents(),
          CollectionChanges.NONE,
          HistoryRecording.to(Path.of("unused")),
          ReplicationSettings.primary(),
          UserLimits.DEFAULT,
          Compare.version("k"));
    }
  }

  private static Object sample(List<Object> samples, Class<?> type) {
    if (type == int.class || type == long.class) {
      return 1;
    }
    return samples.stream()
        .filter(type::isInstance)
        .findFirst()
        .orElseThrow(() -> new AssertionError("add a sample of " + type));
  }

  /** Returns the error of a call, unless it only reports that the client is closed. */
  private static Optional<String> call(Executable method, List<Object> samples, Object[] arguments)
      throws ReflectiveOperationException {
    try {
      if (method instanceof Method plain) {
        var isStatic = Modifier.isStatic(plain.getModifiers());
        plain.invoke(isStatic ? null : sample(samples, plain.getDeclaringClass()), arguments);
      } else {
        ((Constructor<?>) method).newInstance(arguments);
      }
      return Optional.empty();
    } catch (InvocationTargetException e) {
      var error = String.valueOf(e.getCause());
      return Optional.of(error.replace("java.lang.IllegalArgumentException: ", ""))
          .filter(text -> !text.contains("closed"));
    }
  }

  @Test
  void acceptedValuesAreSentWithoutLoss() {
    var kv = client.kv().withTimeout(ofDays(24));
    kv.put("a", "1", PutOptions.defaults().withTtl(ofDays(3653)));
    kv.put("b", "1", PutOptions.defaults().withTtl(ofMillis(1).plusNanos(1)));
    client.leases().grant(1, ofDays(31));
    client.leases().grant(2, ofSeconds(1).plusNanos(1));
    assertEquals(
        List.of(ofDays(3653).toMillis(), 2L, ofDays(31).toMillis(), 1001L),
        cluster.applied().stream()
            .map(write -> write.getOperation())
            .filter(op -> op.hasPut() || op.hasLeaseGrant())
            .map(op -> op.hasPut() ? op.getPut().getTtlMs() : op.getLeaseGrant().getTtlMs())
            .toList());
  }

  @Test
  void aConnectionStringHasTheSameChecks() {
    for (var option :
        List.of(
            "timeout=0ms",
            "timeout=25d",
            "timeout=99999999999999d",
            "timeout=999999999999999d",
            "timeout=PT9223372036854775807S",
            "consistency=bounded:99999999999999d",
            "max-in-flight=-4294967295",
            "max-in-flight=4294967297")) {
      var failure =
          assertThrows(
              IllegalArgumentException.class,
              () -> QuorateClient.builder().connectionString("n1?" + option),
              option);
      assertTrue(String.valueOf(failure.getMessage()).contains(" must be "), failure::toString);
    }
  }
}
