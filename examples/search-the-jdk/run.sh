#!/usr/bin/env bash
# Imports the comments of all types of the running JDK and searches them by words, by a vector, and by both.
# Needs a built Quorate (mvn -DskipTests package), a running cluster in QUORATE_ENDPOINTS, and a JDK 25 with its sources as `java` or in JAVA_HOME.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
quorate() { "$root/quorate" --timeout 60s "$@"; } # a search of words waits for their index
jdk() { "${JAVA_HOME:+$JAVA_HOME/bin/}java" --enable-native-access=ALL-UNNAMED -cp "$root/cli/target/quorate.jar" "$root/examples/search-the-jdk/SearchTheJdk.java" "$@"; }
types=$(mktemp)
trap 'rm -f "$types"' EXIT

jdk export "$types"
quorate collection create jdk --dimension 256 --text name --text comment --index module
quorate doc import jdk "$types"

echo; echo "Words:"
quorate doc search jdk --text 'thread-safe "insertion order"' -k 5
echo; echo "A vector, made of a text by how it is spelt:"
quorate doc search jdk --embed 'keeps the order in which elements were inserted' -k 5
echo; echo "Both, in one module:"
quorate doc search jdk --text 'certificate chain' --embed 'validates certificates' --filter '{"module": "java.base"}' -k 5
echo
jdk recall jdk
