package io.quorate.cli.data;

import io.quorate.client.Consistency;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.DocumentCollection;
import io.quorate.client.Kv;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReadPreference;
import io.quorate.client.internal.ClientImpl;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options shared by all read commands: the consistency level and the read preference. */
final class ReadOptions {
  @Option(
      names = "--consistency",
      paramLabel = "LEVEL",
      description = {
        "Consistency level: linearizable (default), lease, session, at-least (with --token),"
            + " bounded:500ms or eventual (the default on a file-based replica)."
      })
  private @Nullable String consistency;

  @Option(
      names = "--preference",
      converter = OptionConverters.Preference.class,
      paramLabel = "PREFERENCE",
      description =
          "Read preference: local (default; see --region), primary, primary-preferred, secondary,"
              + " secondary-preferred or nearest.")
  private @Nullable ReadPreference preference;

  @Option(
      names = "--token",
      converter = OptionConverters.TokenText.class,
      paramLabel = "TOKEN",
      description =
          "Reads data at least as recent as this token, which an earlier command printed.")
  private @Nullable ConsistencyToken token;

  /**
   * Returns a view of {@code kv} that uses these options.
   *
   * @throws IllegalArgumentException if the options are invalid
   */
  Kv applyTo(Kv kv) {
    var view = consistency == null ? kv : kv.withConsistency(parse(consistency));
    if (preference != null) view = view.withReadPreference(preference);
    return token == null ? view : view.withToken(token);
  }

  /** Returns a view of {@code collection} that uses these options. */
  DocumentCollection applyTo(DocumentCollection collection) {
    var view = consistency == null ? collection : collection.withConsistency(parse(consistency));
    if (preference != null) view = view.withReadPreference(preference);
    return token == null ? view : view.withToken(token);
  }

  /** Sends a read for which the client has no public method. */
  ReadReply send(QuorateClient client, ReadRequest.Builder request) {
    return ((ClientImpl) client).read(applyTo(client.kv()), request);
  }

  private Consistency parse(String level) {
    if (!level.equals("at-least")) return Consistency.parse(level);
    if (token == null)
      throw new IllegalArgumentException("--consistency at-least requires --token");
    return Consistency.atLeast(token);
  }
}
