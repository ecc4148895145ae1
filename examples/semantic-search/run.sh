#!/usr/bin/env bash
# Searches Quorate's documentation by meaning, with the all-MiniLM-L6-v2 model, and kills the leader during the searches.
# Usage: run.sh [QUESTION...]. Starts its own cluster. Requires Maven, and JDK 25 as `java` or in JAVA_HOME.
# The first run downloads the model from Maven Central. The model is small, and misses questions that are very indirect.
set -euo pipefail
example=$(cd "$(dirname "$0")" && pwd)
root=$example/../..
java=${JAVA_HOME:+$JAVA_HOME/bin/}java
[[ $("$java" -version 2>&1) =~ version\ \"(2[5-9]|[3-9][0-9]) ]] || { echo "run.sh: set JAVA_HOME to JDK 25 or newer" >&2 && exit 1; }
mvn --quiet --file "$example/pom.xml" dependency:build-classpath -Dmdep.outputFile=target/classpath

directory=$(mktemp -d)
quorate() { "$root/quorate" --data "$directory/cluster" "$@"; }
trap 'quorate down >/dev/null; rm -rf "$directory"' EXIT
quorate up --base-port 7600 >/dev/null

# The two variables keep the model's tokenizer from using the network.
OPT_OUT_TRACKING=true DJL_OFFLINE=true "$java" --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow \
  -cp "$root/cli/target/quorate.jar:$(cat "$example/target/classpath")" "$example/SemanticSearch.java" \
  127.0.0.1:7600,127.0.0.1:7610,127.0.0.1:7620 "$root/docs" "$@" |
  while IFS= read -r line; do
    echo "$line"
    if [[ $line =~ ^Repeating.*\ ([^ ]+)\ leads ]]; then quorate kill "${BASH_REMATCH[1]}"; fi
  done
