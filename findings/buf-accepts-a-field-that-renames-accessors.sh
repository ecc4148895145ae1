#!/usr/bin/env bash
# buf and protoc: a new field that `buf breaking` accepts renames the Java accessors of an existing field.
#
# Versions: buf 1.66.0 (conda-forge) and protoc 4.33.5 (Maven Central).
# Expected: under the strictest category, FILE, a change that passes leaves the generated code source compatible.
# Happens: next to `repeated string voters = 1`, add `uint32 voters_count = 2`. Both fields would need getVotersCount(), so protoc
#   appends the field numbers to the accessors of both. getVotersList() disappears. buf passes the change, and so does its linter.
# Why it matters: a total next to a paged or truncated list is a common addition to a reply. It stays compatible on the wire, but
#   Java programs that use the generated classes no longer compile or link. Name such a field `total_voters`.
# Seen:
#   old: getVotersCount getVotersList
#   new: getVoters1Count getVoters1List getVotersCount2
#   buf breaking: passes
#   buf lint: passes
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
case $(uname -m) in aarch64) platform=linux-aarch_64 ;; *) platform=linux-x86_64 ;; esac
{
  micromamba create -y -q -p "$dir/env" -c conda-forge buf=1.66.0 &&
    mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy -DoutputDirectory=. \
      "-Dartifact=com.google.protobuf:protoc:4.33.5:exe:$platform"
} >install.log 2>&1 || { cat install.log; exit 2; }
mv protoc-*.exe protoc && chmod +x protoc
export BUF_CACHE_DIR=$dir/cache

generate() { # VERSION FIELDS
  mkdir -p "$1/cluster/v1" "$1-java"
  printf 'version: v2\nbreaking:\n  use: [FILE]\n' >"$1/buf.yaml"
  echo "syntax = \"proto3\"; package cluster.v1; message Membership { $2 }" >"$1/cluster/v1/status.proto"
  ./protoc -I "$1" --java_out="$1-java" cluster/v1/status.proto 2>>protoc.log
  echo "$1: $(grep -rhv '^ *//' "$1-java" | grep -oE 'getVoters[0-9]*(List|Count)[0-9]*' | LC_ALL=C sort -u | xargs)"
}
{
  generate old 'repeated string voters = 1;'
  generate new 'repeated string voters = 1; uint32 voters_count = 2;'
  echo "buf breaking: $(env/bin/buf breaking new --against old && echo passes)"
  echo "buf lint: $(env/bin/buf lint new && echo passes)"
} | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
old: getVotersCount getVotersList
new: getVoters1Count getVoters1List getVotersCount2
buf breaking: passes
buf lint: passes
SEEN
