#!/usr/bin/env bash
# Apache DataSketches: merging or serializing a frequent-items sketch can discard its whole stream and its error bound.
#
# Versions: org.apache.datasketches:datasketches-java 7.0.1 with datasketches-memory 4.1.0, the last release for Java 17.
#   With 9.1.0, which needs Java 25, the merge of the item sketch keeps both.
# Expected: getUpperBound is never below an item's true count, and a merge adds up the stream lengths.
# Happens: when the sketch is full, it subtracts the median count and drops the items that reach 0. If the counts are equal,
#   no item remains. The sketch then calls itself empty, and merge and toByteArray ignore its stream length and error.
#   With one key fewer or one more, the results are correct.
# Why it matters: a cluster-wide list of hot keys merges one sketch per node and interval. A node with an even load can vanish
#   from the totals, while the result claims to be exact. Send the stream length and the maximum error separately.
# Seen: the output at the end of this script. Every key has a true count of 1000.
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
for artifact in datasketches-java:7.0.1 datasketches-memory:4.1.0; do
  mvn -q -B dependency:copy -Dartifact=org.apache.datasketches:$artifact -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }
done

cat >Merge.java <<'JAVA'
import org.apache.datasketches.common.ArrayOfStringsSerDe;
import org.apache.datasketches.frequencies.ItemsSketch;

public class Merge {
  static String describe(ItemsSketch<String> sketch) {
    return "total " + sketch.getStreamLength() + ", k0 at most " + sketch.getUpperBound("k0");
  }

  public static void main(String[] args) {
    for (int keys = 192; keys <= 194; keys++) {
      var node = new ItemsSketch<String>(256);
      for (int i = 0; i < keys; i++) node.update("k" + i, 1000);
      var merged = new ItemsSketch<String>(256).merge(node);
      int bytes = node.toByteArray(new ArrayOfStringsSerDe()).length;
      System.out.println(keys + " keys: " + describe(node) + "; merged: " + describe(merged) + "; serialized as empty: " + (bytes == 8));
    }
  }
}
JAVA
java --add-modules jdk.incubator.foreign -cp 'lib/*' Merge.java 2>errors | tee seen || { cat errors; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
192 keys: total 192000, k0 at most 1000; merged: total 192000, k0 at most 1000; serialized as empty: false
193 keys: total 193000, k0 at most 1000; merged: total 0, k0 at most 0; serialized as empty: true
194 keys: total 194000, k0 at most 1000; merged: total 194000, k0 at most 1000; serialized as empty: false
SEEN
