#!/usr/bin/env bash
# Follows Needle's replication guide with embedded nodes. Requires JDK 25 (as `java` or in JAVA_HOME) and a Quorate build (deploy/build/quick cli integrations/embedded).
. "$(dirname "$0")/lib.sh"
./quorate certs create --node primary=127.0.0.1 --node replica=127.0.0.1
classes=$root/cli/target/quorate.jar:$root/integrations/embedded/target/classes
"${JAVA_HOME:+$JAVA_HOME/bin/}javac" -J-XX:TieredStopAtLevel=1 -cp "$classes" -d classes "$root/examples/guides/Needle.java"
"${JAVA_HOME:+$JAVA_HOME/bin/}java" $QUORATE_JVM_OPTS -Xmx1g --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow \
  -cp "$classes:classes" Needle 2>needle.log | tee out
grep "Leader: node" out
grep "Found: doc1" out

# Using rsync. The source is a backup repository instead of a database file, and a local directory stands for primary:/data.
./quorate server --set replication.role=primary --set replication.mode=async --set node.data_dir=primary-data --set listen.host=127.0.0.1 --set listen.base_port=8070 >primary.log 2>&1 &
./quorate server --set mirror.repository=data/vectors --set node.data_dir=replica-data --set listen.base_port=8078 >replica.log 2>&1 &
mkdir data
for value in first second; do
  eventually "./quorate kv put doc1 $value --endpoints 127.0.0.1:8070"
  ./quorate backup create primary/vectors --endpoints 127.0.0.1:8070
  eventually "curl -fsS http://localhost:8080/livez"

  # Sync the repository
  rsync -avz --delete-after primary/vectors/ data/vectors/

  # Reload replica
  curl -fsS -X POST http://localhost:8080/reload

  curl -fsS http://localhost:8080/kv/get/doc1 | grep "$value"
done
./quorate kv get doc1 --endpoints 127.0.0.1:8078 | grep second

# Using Litestream. The guide's file is accepted as it is. To run without a bucket, the node then archives to a directory.
cat >litestream.yml <<'END'
dbs:
  - path: /data/vectors.needle
    replicas:
      - url: s3://bucket/needle/vectors.needle
END
./quorate config explain --config litestream.yml --set replication.role=primary | grep "backup.repository.*s3://bucket/needle/vectors.needle"
sed -i.guide "s|/data/|$PWD/data/|; s|s3://|file://$PWD/|" litestream.yml
./quorate server --config litestream.yml --set replication.role=primary --set listen.base_port=7700 >litestream.log 2>&1 &
eventually "./quorate status --endpoints 127.0.0.1:7700 | grep 'archive: recovery point'"
./quorate kv put doc1 text --endpoints 127.0.0.1:7700
eventually "./quorate backup log bucket/needle/vectors.needle --key doc1 | grep -i 'put.*doc1'"
