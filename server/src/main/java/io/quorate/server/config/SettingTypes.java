package io.quorate.server.config;

import java.math.BigDecimal;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Defines the value types of settings, with their parsers and valid ranges. */
final class SettingTypes {
  static final long KIB = 1L << 10;
  static final long MIB = 1L << 20;
  static final long GIB = 1L << 30;

  static final SettingType<String> NAME =
      text(
          "a name of 1 to 63 letters, digits, '.', '_' or '-'",
          // "." and ".." cannot be a segment of a URL path.
          text -> text.matches("(?!\\.\\.?$)[A-Za-z0-9._-]{1,63}"));

  static final SettingType<String> HOST =
      text(
          "a host name of letters, digits, '-' and '.', or an IP address, without port",
          HostNames::isValidHost);

  /**
   * The type of settings that hold a single line of text. An empty string means that the setting is
   * unset.
   */
  static final SettingType<String> LINE = text("one line", text -> text.lines().count() <= 1);

  /**
   * The type of settings that hold an HTTP or HTTPS URL. An empty string means that the setting is
   * unset. Only the scheme, host and port are printed, because the other parts of a webhook URL
   * often are credentials.
   */
  static final SettingType<String> HTTP_URL =
      LINE.where(
              "a URL that begins with http:// or https://, with a valid port and no underscore in"
                  + " the host",
              SettingTypes::isHttpUrl)
          .printedAs(SettingTypes::printUrl);

  /**
   * The type of settings that hold a shell command. Only the program is printed, because the
   * arguments may contain credentials.
   */
  static final SettingType<String> COMMAND = LINE.printedAs(SettingTypes::printCommand);

  /** The type of settings that hold a backup repository, whose name appears in logs and status. */
  static final SettingType<String> REPOSITORY =
      LINE.where(
          "a directory or s3://BUCKET/PREFIX, without credentials",
          text -> !text.matches("s3://[^/]*[:@].*|(?!s3://)[\\w+.-]+://.*"));

  /** The text that replaces a value that may be a secret. */
  static final String HIDDEN = "(hidden)";

  /**
   * The type of settings that hold a region name. An empty string means that the region is
   * unspecified.
   */
  static final SettingType<String> REGION =
      text(
          "a name of up to 63 letters, digits, '.', '_' or '-'",
          text -> text.matches("[A-Za-z0-9._-]{0,63}"));

  static final SettingType<Integer> PORT = integer(1, 65_535);

  static final SettingType<Double> RATIO =
      new SettingType<Double>(
              "",
              text -> new BigDecimal(text).doubleValue(),
              value -> BigDecimal.valueOf(value).stripTrailingZeros().toPlainString())
          .where("a number from 0 to 1, such as 0.01", value -> value >= 0 && value <= 1);

  static final SettingType<Path> PATH =
      new SettingType<>("", Path::of, (Path path) -> path.toAbsolutePath().normalize().toString())
          .where("a path", path -> !path.toString().isBlank());

  /** The type of settings that hold a path. An empty string means that the setting is unset. */
  static final SettingType<Optional<Path>> OPTIONAL_PATH =
      new SettingType<>(
          "a path",
          text -> text.isBlank() ? Optional.empty() : Optional.of(Path.of(text)),
          path -> path.map(PATH.print()).orElse(""));

  static final SettingType<Boolean> BOOLEAN =
      new SettingType<>(
          "true or false",
          text ->
              switch (text) {
                case "true" -> true;
                case "false" -> false;
                default -> throw new IllegalArgumentException("expected true or false");
              },
          value -> Boolean.toString(value));

  static final SettingType<Optional<Address>> ADDRESS =
      new SettingType<>(
          "host:port, such as 10.0.0.1:7400",
          text -> text.isEmpty() ? Optional.empty() : Optional.of(Address.parse(text)),
          address -> address.map(Address::toString).orElse(""));

  static final SettingType<List<InitialMember>> MEMBERS =
      listOf(
          "name=host:grpc_port with hosts of letters, digits, '-' and '.', such as"
              + " n1=10.0.0.1:7400,n2=10.0.0.2:7400",
          InitialMember::parse);

  static final SettingType<List<Address>> ADDRESSES =
      listOf("host:port, such as 10.0.0.1:7400,10.0.0.2:7400", Address::parse);

  static final SettingType<List<String>> CERTIFICATE_NAMES =
      listOf("common names", text("a name", name -> !name.isEmpty()).parse());

  static final SettingType<List<String>> HOSTS = listOf("host names without ports", HOST.parse());

  private SettingTypes() {}

  /** Returns whether error messages must omit an invalid value of this type. */
  static boolean mayContainSecrets(SettingType<?> type) {
    return type.equals(HTTP_URL) || type.equals(COMMAND) || type.equals(REPOSITORY);
  }

  private static String printUrl(String text) {
    if (text.isEmpty()) {
      return text;
    }
    URI url = URI.create(text);
    String origin =
        url.getScheme() + "://" + url.getHost() + (url.getPort() < 0 ? "" : ":" + url.getPort());
    return text.equals(origin) ? text : origin + "/" + HIDDEN;
  }

  private static String printCommand(String text) {
    String program = text.split("\\s", 2)[0];
    if (!program.matches("[\\w./-]*")) {
      return HIDDEN; // The first word is not a plain path. It may assign a variable.
    }
    return text.equals(program) ? text : program + " " + HIDDEN;
  }

  private static boolean isHttpUrl(String text) {
    if (!text.matches("(?i)https?://.+")) {
      return text.isEmpty();
    }
    URI url = URI.create(text);
    return url.getHost() != null && url.getPort() <= 65_535;
  }

  private static SettingType<String> text(String expected, Predicate<String> isValid) {
    return new SettingType<String>("", Function.identity(), Function.identity())
        .where(expected, isValid);
  }

  /** Returns a type for comma-separated lists. A YAML list is joined with commas to be parsed. */
  private static <T> SettingType<List<T>> listOf(String expected, Function<String, T> parse) {
    return new SettingType<>(
        "a comma-separated list of " + expected,
        text ->
            text.isBlank()
                ? List.of()
                : Stream.of(text.split(",", -1)).map(String::strip).map(parse).toList(),
        list -> list.stream().map(String::valueOf).collect(Collectors.joining(",")));
  }

  static SettingType<Integer> integer(int min, int max) {
    return new SettingType<>("", Integer::valueOf, value -> Integer.toString(value))
        .where("an integer from " + min + " to " + max, value -> value >= min && value <= max);
  }

  static SettingType<Long> count(long min, long max) {
    return new SettingType<>("", Long::valueOf, value -> Long.toString(value))
        .where("an integer from " + min + " to " + max, value -> value >= min && value <= max);
  }

  static SettingType<Long> bytes(long min, long max) {
    return new SettingType<>("", UnitParser::bytes, UnitParser::print)
        .where(
            "a size from %s to %s such as 64MiB (units B, KiB, MiB, GiB, TiB)"
                .formatted(UnitParser.print(min), UnitParser.print(max)),
            value -> value >= min && value <= max);
  }

  /** Returns a type for sizes in bytes that fit in an {@code int}. */
  static SettingType<Integer> size(long min, long max) {
    SettingType<Long> bytes = bytes(min, max);
    return new SettingType<>(
        bytes.expected(),
        text -> Math.toIntExact(bytes.parse().apply(text)),
        value -> bytes.print().apply((long) value));
  }

  static SettingType<Duration> duration(Duration min, Duration max) {
    return new SettingType<>(
            "",
            text -> UnitParser.parseDuration(text).orElseThrow(IllegalArgumentException::new),
            (Duration value) -> UnitParser.print(value))
        .where(
            "a duration from %s to %s such as 150ms (units ms, s, m, h, d)"
                .formatted(UnitParser.print(min), UnitParser.print(max)),
            value -> value.compareTo(min) >= 0 && value.compareTo(max) <= 0);
  }

  static <E extends Enum<E>> SettingType<E> oneOf(Class<E> type) {
    List<E> values = List.of(type.getEnumConstants());
    return new SettingType<>(
        "one of " + values.stream().map(SettingTypes::configName).collect(Collectors.joining(", ")),
        text ->
            values.stream()
                .filter(value -> configName(value).equals(text))
                .findFirst()
                .orElseThrow(IllegalArgumentException::new),
        SettingTypes::configName);
  }

  private static String configName(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
