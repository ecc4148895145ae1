package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each row lists how a leader differs from a healthy one, and what follows from that. */
class LeaderConditionsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # Differences                  | Ready | May lead | Expected | Reason
          none                           | true  | true     | true     |
          unreadyInRatis                 | false | true     | true     | not ready yet
          earlierTerm                    | false | true     | true     | not ready yet
          unconfirmed                    | false | true     | true     | not ready yet
          unconfirmed waiting            | false | true     | false    | waiting for n2
          startingEpoch                  | false | true     | true     | just become the primary
          witness                        | false | true     | false    | is a witness
          ineligible                     | false | false    | false    | not ready yet
          failed                         | false | false    | false    | not ready yet
          isolated                       | false | false    | false    | no response from n3
          fenced                         | false | false    | false    | cannot lead: stalled
          witness startingEpoch          | false | true     | false    | is a witness
          startingEpoch fenced           | false | false    | false    | just become the primary
          fenced unconfirmed waiting     | false | false    | false    | cannot lead: stalled
          unconfirmed waiting isolated   | false | false    | false    | waiting for n2
          """)
  void aLeaderIsReadyOnlyIfEveryConditionHolds(
      String differences,
      boolean ready,
      boolean mayLead,
      boolean expected,
      @Nullable String reason) {
    var is = List.of(differences.split(" "));
    var conditions =
        new LeaderConditions(
            5,
            !is.contains("ineligible"),
            is.contains("failed"),
            is.contains("isolated"),
            is.contains("fenced") ? "stalled" : null,
            !is.contains("unreadyInRatis"),
            is.contains("earlierTerm") ? 4 : 5,
            !is.contains("unconfirmed"),
            is.contains("waiting") ? "waiting for n2" : null,
            is.contains("startingEpoch"),
            !is.contains("witness"));

    assertEquals(ready, conditions.isReady());
    assertEquals(mayLead, conditions.mayLead());
    assertEquals(expected, conditions.expectsToBeReady());
    String message = conditions.notReadyReason(() -> "n3");
    assertTrue(reason == null || message.contains(reason), message);
  }
}
