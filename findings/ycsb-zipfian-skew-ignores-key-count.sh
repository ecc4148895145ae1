#!/usr/bin/env bash
# YCSB: the "zipfian" request distribution is much flatter than a Zipfian distribution over the configured keys.
#
# Versions: site.ycsb:core 0.17.0, Java 17 or later.
# Expected: ScrambledZipfianGenerator, which the core workload uses, permutes the keys of ZipfianGenerator, so the most frequent
#   key gets the same share of requests.
# Observed: it draws from ten billion items and hashes them onto the keys. The most frequent key gets about 4% of the requests for
#   any number of keys, and the remainder is spread almost uniformly.
# Why it matters: cache hit rates and contention are not comparable with those of a tool that uses the same constant, 0.99, over
#   the actual number of keys.
# Output:
#   1000 keys: the top key gets 13% unscrambled, 4% scrambled
#   100000 keys: the top key gets 8% unscrambled, 4% scrambled
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>site.ycsb</groupId><artifactId>core</artifactId><version>0.17.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }
cat >Skew.java <<'JAVA'
import java.util.Arrays;
import site.ycsb.generator.*;

public class Skew {
  static final int DRAWS = 4_000_000;

  static long topShare(NumberGenerator generator, int keys) {
    int[] counts = new int[keys];
    for (int i = 0; i < DRAWS; i++) counts[generator.nextValue().intValue()]++;
    return Math.round(100.0 * Arrays.stream(counts).max().getAsInt() / DRAWS);
  }

  public static void main(String[] arguments) {
    for (int keys : new int[] {1_000, 100_000}) {
      System.out.printf("%d keys: the top key gets %d%% unscrambled, %d%% scrambled%n", keys,
          topShare(new ZipfianGenerator(keys), keys), topShare(new ScrambledZipfianGenerator(keys), keys));
    }
  }
}
JAVA
java -cp 'lib/*' Skew.java | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
1000 keys: the top key gets 13% unscrambled, 4% scrambled
100000 keys: the top key gets 8% unscrambled, 4% scrambled
SEEN
