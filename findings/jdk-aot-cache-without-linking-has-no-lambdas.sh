#!/usr/bin/env bash
# An AOT cache without linked classes contains no lambda classes, although the older CDS archive of the same program does.
#
# Version: OpenJDK 25.0.2 from conda-forge.
# Expected: the AOT cache of JEP 483 extends CDS, and so stores at least what a CDS archive stores.
# Observed: with -XX:-AOTClassLinking, the JVM generates every lambda class again at each start.
# Why it matters: a program that uses an incubator module, such as the Vector API for Lucene, cannot use linked classes. Moving it
#   from CDS to the AOT cache can therefore slow down its start, without a warning.
# Output:
#   AOT cache, linked: 3 of 3 lambdas come from the file
#   AOT cache, not linked: 0 of 3 lambdas come from the file
#   CDS archive: 3 of 3 lambdas come from the file
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
micromamba create -q -y -p "$dir/jdk" --override-channels -c conda-forge openjdk=25.0.2 >install.log 2>&1 || { cat install.log; exit 2; }
PATH=$dir/jdk/bin:$PATH

cat >App.java <<'JAVA'
public class App {
  public static void main(String[] arguments) {
    for (Runnable task : new Runnable[] {() -> {}, () -> {}, () -> {}}) task.run();
  }
}
JAVA
javac App.java && jar cf app.jar App.class

report() { # NAME OPTION
  java "$2" -Xlog:class+load -cp app.jar App | grep -F 'App$$Lambda' >loaded
  echo "$1: $(grep -c 'shared objects file' loaded) of $(wc -l <loaded) lambdas come from the file"
}
{
  java -XX:AOTCacheOutput=linked.aot -cp app.jar App
  java -XX:-AOTClassLinking -XX:AOTCacheOutput=unlinked.aot -cp app.jar App
  java -Xshare:off -XX:DumpLoadedClassList=classes -cp app.jar App
  java -Xshare:dump -XX:SharedClassListFile=classes -XX:SharedArchiveFile=app.jsa -cp app.jar
} >record.log 2>&1 || { cat record.log; exit 2; }
{
  report "AOT cache, linked" -XX:AOTCache=linked.aot
  report "AOT cache, not linked" -XX:AOTCache=unlinked.aot
  report "CDS archive" -XX:SharedArchiveFile=app.jsa
} | tee output
diff - output <<'TEXT'
AOT cache, linked: 3 of 3 lambdas come from the file
AOT cache, not linked: 0 of 3 lambdas come from the file
CDS archive: 3 of 3 lambdas come from the file
TEXT
