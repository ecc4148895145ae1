#!/usr/bin/env bash
# Follows Needle's replication guide with embedded nodes. Requires JDK 25 (as `java` or in JAVA_HOME) and a Quorate build (mvn -DskipTests package).
. "$(dirname "$0")/lib.sh"
./quorate certs create --node primary=127.0.0.1 --node replica=127.0.0.1
"${JAVA_HOME:+$JAVA_HOME/bin/}java" --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow \
  -cp "$root/cli/target/quorate.jar:$root/embedded/target/classes" "$root/examples/guides/Needle.java" 2>needle.log | tee out
grep "Leader: node" out
grep "Found: doc1" out
# LATER: file-based replication and copies to S3
