package io.quorate.server.cluster.membership;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Suppresses repeated log messages by remembering the last message for each of the {@link
 * #MAX_SUBJECTS} most recent subjects. Messages that differ only in their numbers count as repeats.
 * Thread-safe.
 */
public final class LogMessageDeduplicator {
  static final int MAX_SUBJECTS = 100;

  /**
   * Matches runs of digits, including those within IDs. They are ignored when log messages are
   * compared for repeats.
   */
  private static final Pattern DIGITS = Pattern.compile("\\d+");

  // This map holds the last log message about each subject. It is guarded by this object's monitor.
  private final Map<String, String> lastMessages =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, String> eldest) {
          return size() > MAX_SUBJECTS;
        }
      };

  /**
   * Records the message and returns whether it differs from the previous message about this
   * subject. The first message always differs.
   */
  public synchronized boolean shouldLog(String subject, String text) {
    String normalized = DIGITS.matcher(text).replaceAll("#");
    String before = lastMessages.remove(subject);
    lastMessages.put(subject, normalized);
    return !normalized.equals(before);
  }

  /**
   * Forgets the last log message about the subject, so that the next one is not suppressed as a
   * repeat.
   */
  synchronized void forget(String subject) {
    lastMessages.remove(subject);
  }

  public synchronized void clear() {
    lastMessages.clear();
  }
}
