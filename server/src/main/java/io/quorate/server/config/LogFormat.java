package io.quorate.server.config;

/** The format in which a standalone server writes its log to standard output. */
public enum LogFormat {
  /** One line for each event, which may be followed by a stack trace. */
  TEXT,
  /** One JSON object on each line. */
  JSON
}
