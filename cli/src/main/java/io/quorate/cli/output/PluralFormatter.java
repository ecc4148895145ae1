package io.quorate.cli.output;

/** Formats counts for messages. */
public final class PluralFormatter {
  private PluralFormatter() {}

  /** Returns a count with a noun that has a regular plural, such as "1 key" or "1,000 keys". */
  public static String of(long count, String noun) {
    return "%,d %s%s".formatted(count, noun, count == 1 ? "" : "s");
  }

  /** Returns a count with a noun and a matching verb, such as "1 key was" or "2 keys were". */
  public static String of(long count, String noun, String singularVerb, String pluralVerb) {
    return of(count, noun) + " " + (count == 1 ? singularVerb : pluralVerb);
  }
}
