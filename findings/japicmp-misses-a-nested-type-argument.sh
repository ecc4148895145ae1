#!/usr/bin/env bash
# japicmp: a change of a nested type argument, or of a supertype's type argument, is reported as no change.
#
# Versions: japicmp 0.26.2, with JDK 17 or newer.
# Expected: japicmp reports a changed type argument as a source incompatibility, wherever it occurs in a signature.
# Happens: it reports List<String> becoming List<Long>. It finds no change if that list is the result of a CompletableFuture, or
#   if an interface extends Iterable<Long> instead of Iterable<String>. Existing callers then fail with a ClassCastException.
# Why it matters: an asynchronous client wraps every result in a future, so the check protects less of it than of the blocking
#   client. Cursors that extend Iterable are not protected either. Review such signatures before a release.
# Seen:
#   blocking: check fails; old caller: ClassCastException
#   future: check passes; old caller: ClassCastException
#   cursor: check passes; old caller: ClassCastException
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy -DoutputDirectory=. \
  -Dartifact=com.github.siom79.japicmp:japicmp:0.26.2:jar:jar-with-dependencies >install.log 2>&1 || { cat install.log; exit 2; }

imports='import java.util.*; import java.util.concurrent.*;'
build() { # DIRECTORY DECLARATION TYPE VALUE
  local source=${2//TYPE/$3}
  mkdir -p "$1" && echo "$imports ${source//VALUE/$4}" >"$1/Ids.java"
  javac -d "$1/classes" "$1/Ids.java" && jar --create --file "$1.jar" -C "$1/classes" .
}
compare() { # NAME DECLARATION CALL
  build "$1/old" "$2" String '"7"' && build "$1/new" "$2" Long 7L
  echo "class Caller { public static void main(String[] args) { String id = $3; } }" >"$1/Caller.java"
  javac -cp "$1/old.jar" "$1/Caller.java" && java -cp "$1/old.jar:$1" Caller
  local check=passes
  java -jar japicmp-*.jar --old "$1/old.jar" --new "$1/new.jar" --error-on-binary-incompatibility \
    --error-on-source-incompatibility >"$1/report" 2>&1 || check=fails
  echo "$1: check $check; old caller: $(java -cp "$1/new.jar:$1" Caller 2>&1 | grep -o ClassCastException || true)"
}
{
  compare blocking 'public interface Ids { static List<TYPE> all() { return List.of(VALUE); } }' 'Ids.all().get(0)'
  compare future 'public interface Ids {
    static CompletableFuture<List<TYPE>> all() { return CompletableFuture.completedFuture(List.of(VALUE)); } }' 'Ids.all().join().get(0)'
  compare cursor 'public interface Ids extends Iterable<TYPE> { static Ids all() { return List.of(VALUE)::iterator; } }' \
    'Ids.all().iterator().next()'
} | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
blocking: check fails; old caller: ClassCastException
future: check passes; old caller: ClassCastException
cursor: check passes; old caller: ClassCastException
SEEN
