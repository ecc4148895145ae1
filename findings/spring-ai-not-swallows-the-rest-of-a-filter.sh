#!/usr/bin/env bash
# Spring AI: in a text filter, NOT applies to everything after it, even if its operand is in parentheses.
#
# Versions: org.springframework.ai:spring-ai-vector-store 2.0.2, Java 17.
# Expected: as in SQL, NOT binds more tightly than AND, so the order of two conditions does not matter.
# Happens: the parser reads "NOT (A) AND B" as "NOT ((A) AND B)". Every vector store gets that tree.
# Why it matters: a delete with such a filter removes nearly the opposite of what was meant. Put NOT last, or enclose it in parentheses.
# Seen:
#   year == 2020 AND NOT (kept == true) deletes [2020 draft]
#   NOT (kept == true) AND year == 2020 deletes [2020 draft, 2021 draft, 2021 kept]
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
import java.util.*;
import org.springframework.ai.document.Document;
import org.springframework.ai.embedding.*;
import org.springframework.ai.vectorstore.*;

public class Filters {
  static class ConstantModel implements EmbeddingModel {
    public float[] embed(Document document) {
      return new float[] {1, 0};
    }

    public EmbeddingResponse call(EmbeddingRequest request) {
      return new EmbeddingResponse(List.of(new Embedding(new float[] {1, 0}, 0)));
    }
  }

  public static void main(String[] args) {
    for (String filter : List.of("year == 2020 AND NOT (kept == true)", "NOT (kept == true) AND year == 2020")) {
      VectorStore store = SimpleVectorStore.builder(new ConstantModel()).build();
      var ids = new TreeSet<String>();
      for (int year : List.of(2020, 2021)) {
        for (boolean kept : List.of(false, true)) {
          String id = year + (kept ? " kept" : " draft");
          ids.add(id);
          store.add(List.of(new Document(id, "text", Map.of("year", year, "kept", kept))));
        }
      }
      store.delete(filter);
      store.similaritySearch("text").forEach(left -> ids.remove(left.getId()));
      System.out.println(filter + " deletes " + ids);
    }
  }
}
JAVA
java -cp 'lib/*' Filters.java 2>errors | tee seen || { cat errors; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
year == 2020 AND NOT (kept == true) deletes [2020 draft]
NOT (kept == true) AND year == 2020 deletes [2020 draft, 2021 draft, 2021 kept]
SEEN
