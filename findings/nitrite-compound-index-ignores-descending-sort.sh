#!/usr/bin/env bash
# Nitrite: after a compound index is created, a descending sort on its second field returns ascending order.
#
# Versions: org.dizitart:nitrite 4.3.2 (Maven Central) with its in-memory store, OpenJDK 17.0.15.
# Expected: a query with an explicit sort and no ties returns the same page with and without an index.
# Happens: with an index on (team, score) and a filter on team alone, sorting by team ascending and score descending returns
#   ascending scores. Adding a condition on score that every document satisfies restores the requested order.
# Why it matters: with a limit, the index changes which documents are returned. A query for the highest score returns the
#   lowest. Planner tests need to cover sort fields that the filter does not mention.
# Seen:
#   unindexed, team > 0: 1:30 1:20 1:10 2:30 2:20 2:10
#   unindexed, team > 0, limit 1: 1:30
#   unindexed, team = 1: 1:30 1:20 1:10
#   unindexed, team = 1 and score > 0: 1:30 1:20 1:10
#   indexed, team > 0: 1:10 1:20 1:30 2:10 2:20 2:30
#   indexed, team > 0, limit 1: 1:10
#   indexed, team = 1: 1:10 1:20 1:30
#   indexed, team = 1 and score > 0: 1:30 1:20 1:10
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.dizitart</groupId><artifactId>nitrite</artifactId><version>4.3.2</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }

cat >Sort.java <<'JAVA'
import static org.dizitart.no2.filters.FluentFilter.where;

import java.util.StringJoiner;
import org.dizitart.no2.Nitrite;
import org.dizitart.no2.collection.*;
import org.dizitart.no2.common.SortOrder;
import org.dizitart.no2.filters.Filter;

public class Sort {
  static void show(String label, NitriteCollection scores, Filter filter, int limit) {
    var options = FindOptions.orderBy("team", SortOrder.Ascending).thenOrderBy("score", SortOrder.Descending).limit(limit);
    var page = new StringJoiner(" ");
    for (var row : scores.find(filter, options)) page.add(row.get("team") + ":" + row.get("score"));
    System.out.println(label + ": " + page);
  }

  public static void main(String[] args) {
    try (var db = Nitrite.builder().openOrCreate()) {
      var scores = db.getCollection("scores");
      for (int team : new int[] {2, 1})
        for (int score : new int[] {20, 30, 10}) scores.insert(Document.createDocument("team", team).put("score", score));
      for (var state : new String[] {"unindexed", "indexed"}) {
        if (state.equals("indexed")) scores.createIndex("team", "score");
        show(state + ", team > 0", scores, where("team").gt(0), 6);
        show(state + ", team > 0, limit 1", scores, where("team").gt(0), 1);
        show(state + ", team = 1", scores, where("team").eq(1), 6);
        show(state + ", team = 1 and score > 0", scores, where("team").eq(1).and(where("score").gt(0)), 6);
      }
    }
  }
}
JAVA
java -Dslf4j.internal.verbosity=ERROR -cp 'lib/*' Sort.java | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
unindexed, team > 0: 1:30 1:20 1:10 2:30 2:20 2:10
unindexed, team > 0, limit 1: 1:30
unindexed, team = 1: 1:30 1:20 1:10
unindexed, team = 1 and score > 0: 1:30 1:20 1:10
indexed, team > 0: 1:10 1:20 1:30 2:10 2:20 2:30
indexed, team > 0, limit 1: 1:10
indexed, team = 1: 1:10 1:20 1:30
indexed, team = 1 and score > 0: 1:30 1:20 1:10
SEEN
