package io.quorate.command;

import static java.util.Objects.requireNonNullElse;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Normalizes ISO 8601 times so that comparing them as strings compares them chronologically.
 *
 * <p>The normal form is the time in UTC, without an offset and without trailing fields that are
 * zero: {@code 2024-02-29T12:30:00.5}, {@code 2024-02-29T12} or {@code 2024-02-29}. It is a valid
 * time itself, so it never equals a string that is not one. Field indexes store the normal form, so
 * a change to this class changes the state format.
 */
final class TimeStrings {
  private static final int DATE_LENGTH = "2024-02-29".length();
  private static final int MAX_LENGTH = 80;
  private static final int MINUTES_PER_DAY = 24 * 60;

  private static final Pattern TIME =
      Pattern.compile(
          "(?<year>\\d{4})-(?<month>0[1-9]|1[0-2])-(?<day>0[1-9]|[12]\\d|3[01])[Tt ]"
              + "(?<hour>[01]\\d|2[0-3])"
              + "(?::(?<minute>[0-5]\\d)(?::(?<second>[0-5]\\d|60)(?:\\.(?=\\d)(?<fraction>\\d*[1-9])?0*)?)?)?"
              // An offset may be followed by the name of a time zone (RFC 9557), which is ignored.
              + "(?:(?:[Zz]|(?<sign>[+-])(?<offsetHours>[01]\\d|2[0-3])(?::?(?<offsetMinutes>[0-5]\\d))?)"
              + "(?:\\[[\\w/:+-]+])?)?");

  private TimeStrings() {}

  /** Returns the normal form of a time, and any other string unchanged. */
  static String normalize(String text) {
    if (text.length() <= DATE_LENGTH || text.length() > MAX_LENGTH || text.charAt(4) != '-') {
      return text;
    }
    Matcher time = TIME.matcher(text);
    if (!time.matches()) {
      return text;
    }
    int year = number(time, "year");
    int month = number(time, "month");
    int day = number(time, "day");
    if (day > daysIn(year, month)) {
      return text;
    }
    int offset = 60 * number(time, "offsetHours") + number(time, "offsetMinutes");
    int minutes = 60 * number(time, "hour") + number(time, "minute");
    minutes += "-".equals(time.group("sign")) ? offset : -offset;
    day += Math.floorDiv(minutes, MINUTES_PER_DAY);
    if (day < 1) {
      year -= month == 1 ? 1 : 0;
      month = month == 1 ? 12 : month - 1;
      day = daysIn(year, month);
    } else if (day > daysIn(year, month)) {
      year += month == 12 ? 1 : 0;
      month = month % 12 + 1;
      day = 1;
    }
    if (year < 0 || year > 9999) {
      return text;
    }
    var normal = new StringBuilder().append(twoDigits(year / 100)).append(twoDigits(year % 100));
    normal.append('-').append(twoDigits(month)).append('-').append(twoDigits(day));
    return appendTimeOfDay(normal, Math.floorMod(minutes, MINUTES_PER_DAY), time).toString();
  }

  private static StringBuilder appendTimeOfDay(StringBuilder date, int minutes, Matcher time) {
    String fraction = time.group("fraction");
    int[] fields = {minutes / 60, minutes % 60, number(time, "second")};
    int count = fields.length;
    while (fraction == null && count > 0 && fields[count - 1] == 0) {
      count--;
    }
    for (int i = 0; i < count; i++) {
      date.append(i == 0 ? 'T' : ':').append(twoDigits(fields[i]));
    }
    return fraction == null ? date : date.append('.').append(fraction);
  }

  private static int number(Matcher time, String group) {
    return Integer.parseInt(requireNonNullElse(time.group(group), "0"));
  }

  private static String twoDigits(int number) {
    return (number < 10 ? "0" : "") + number;
  }

  /** Returns the length of a month. The engine may not depend on {@code java.time}. */
  private static int daysIn(int year, int month) {
    return switch (month) {
      case 2 -> year % 4 == 0 && (year % 100 != 0 || year % 400 == 0) ? 29 : 28;
      case 4, 6, 9, 11 -> 30;
      default -> 31;
    };
  }
}
