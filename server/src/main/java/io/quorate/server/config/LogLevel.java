package io.quorate.server.config;

import java.util.Locale;

/** The lowest severity that a standalone server logs. */
public enum LogLevel {
  DEBUG,
  INFO,
  WARN,
  ERROR;

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
