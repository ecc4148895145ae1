#!/usr/bin/env bash
# Imports the Javadoc of every type in the running JDK, then runs a full-text, a vector and a hybrid search.
# Requires a Quorate build (deploy/build/quick), a running cluster in QUORATE_ENDPOINTS, and JDK 25 with sources (as `java` or in JAVA_HOME).
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
quorate() { "$root/quorate" --timeout 60s "$@"; } # a full-text search waits for its index
jdk() { "${JAVA_HOME:+$JAVA_HOME/bin/}java" --enable-native-access=ALL-UNNAMED -cp "$root/cli/target/quorate.jar" "$root/examples/search-the-jdk/SearchTheJdk.java" "$@"; }
types=$(mktemp)
trap 'rm -f "$types"' EXIT

jdk export "$types"
quorate collection create jdk --if-not-exists --dimension 256 --text-field name --text-field comment --index module
quorate doc import jdk "$types"

echo; echo "Full-text search:"
quorate doc search jdk --text 'thread-safe "insertion order"' --limit 5
echo; echo "Vector search with a spelling-based embedding:"
quorate doc search jdk --query 'keeps the order in which elements were inserted' --limit 5
echo; echo "Hybrid search within one module:"
quorate doc search jdk --text 'certificate chain' --query 'validates certificates' --filter '{"module": "java.base"}' --limit 5
echo
jdk recall jdk
