#!/usr/bin/env bash
# Spring AI: the filter converters translate the negation of a negated group as a single negation.
#
# Versions: org.springframework.ai:spring-ai-vector-store 2.0.2, Java 17.
# Expected: NOT (NOT (A)) selects what A selects.
# Happens: a converter that rewrites NOT with FilterHelper.negate, such as Pinecone's, sends the store the opposite condition.
# Why it matters: a program that inverts a user's filter gets the same documents again if that filter began with NOT.
# Seen:
#   year == 2020 becomes {"year": {"$eq": 2020}}
#   NOT (year == 2020) becomes {"year": {"$ne": 2020}}
#   NOT (NOT (year == 2020)) becomes {"year": {"$ne": 2020}}
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.springframework.ai</groupId><artifactId>spring-ai-vector-store</artifactId><version>2.0.2</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }

cat >Filters.java <<'JAVA'
import org.springframework.ai.vectorstore.filter.FilterExpressionTextParser;
import org.springframework.ai.vectorstore.filter.converter.PineconeFilterExpressionConverter;

public class Filters {
  public static void main(String[] args) {
    String filter = "year == 2020";
    for (int negations = 0; negations <= 2; negations++) {
      var parsed = new FilterExpressionTextParser().parse(filter);
      System.out.println(filter + " becomes " + new PineconeFilterExpressionConverter().convertExpression(parsed));
      filter = "NOT (" + filter + ")";
    }
  }
}
JAVA
java -cp 'lib/*' Filters.java 2>errors | tee seen || { cat errors; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
year == 2020 becomes {"year": {"$eq": 2020}}
NOT (year == 2020) becomes {"year": {"$ne": 2020}}
NOT (NOT (year == 2020)) becomes {"year": {"$ne": 2020}}
SEEN
