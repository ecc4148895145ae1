#!/usr/bin/env bash
# SeaweedFS: an object that is older than the bucket's versioning has two latest versions, so a copy of all versions is wrong.
#
# Versions: seaweedfs 4.18, rclone 1.73.3 (both conda-forge); curl.
# Expected: ListObjectVersions marks one version of each key as IsLatest. `rclone copy --s3-versions` stores that one under the
#   key's name, and the older ones under names with a timestamp.
# Happens: the version that was written before versioning was enabled stays IsLatest after the key is overwritten or deleted.
#   rclone sees two objects with one name, logs a notice, skips the old one and exits with 0. It also copies the deleted object as
#   if it were current. Keys that were first written after versioning was enabled are listed and copied correctly.
# Why it matters: versioning is often enabled on a bucket that already has data. An offsite copy of its history then lacks the
#   original versions, and a restore from that copy brings back deleted objects. A test with a new bucket shows neither.
# Seen:
#   entries marked IsLatest: new-deleted 1, new-overwritten 1, old-deleted 2, old-overwritten 2
#   exit code of rclone: 0
#   copied as current: new-overwritten=v2 old-deleted=v1 old-overwritten=v2
#   copied as history: new-deleted=v1 new-overwritten=v1
#   notices of rclone: old-overwritten: Duplicate object found in source - ignoring
set -euo pipefail
export LC_ALL=C
dir=$(mktemp -d) && trap 'kill "${server:-}" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-21490}
cd "$dir"
micromamba create -y -q -p "$dir/env" -c conda-forge seaweedfs=4.18 rclone=1.73.3 >install.log 2>&1 || { cat install.log; exit 2; }

endpoint=http://127.0.0.1:$((port + 3))
s3() { # METHOD PATH [BODY]
  curl -sf --aws-sigv4 aws:amz:us-east-1:s3 -u example:example-secret -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
    -H 'Content-Type: text/plain' -X "$1" ${3:+--data-binary "$3"} "$endpoint/bucket$2"
}
rclone() {
  env -i env/bin/rclone --config /dev/null --s3-provider SeaweedFS --s3-endpoint "$endpoint" \
    --s3-access-key-id example --s3-secret-access-key example-secret "$@" >>rclone.log 2>&1
}
await() {
  for _ in $(seq 120); do "$@" && return; sleep 0.5; done
  echo "timed out waiting for: $*" >&2; cat ./*.log >&2; exit 2
}

mkdir data
AWS_ACCESS_KEY_ID=example AWS_SECRET_ACCESS_KEY=example-secret env/bin/weed server -dir=data -ip=127.0.0.1 \
  -master.port="$port" -volume.port=$((port + 1)) -filer.port=$((port + 2)) -s3 -s3.port=$((port + 3)) -s3.port.iceberg=0 \
  -filer.localSocket="$dir/filer.sock" -s3.localSocket="$dir/s3.sock" \
  -master.volumeSizeLimitMB=16 -volume.max=30 -master.telemetry=false >server.log 2>&1 &
server=$!
await s3 PUT ''
for key in old-deleted old-overwritten; do await s3 PUT /$key v1; done
rclone backend versioning :s3:bucket Enabled
for key in new-deleted new-overwritten; do s3 PUT /$key v1; done
sleep 1 # Version timestamps have a resolution of one second.
for age in old new; do
  s3 DELETE /$age-deleted
  s3 PUT /$age-overwritten v2
done

latest=$(s3 GET '?versions=' | grep -oP '<Key>\K[^<]+(?=</Key><VersionId>[^<]+</VersionId><IsLatest>true)')
code=0
rclone copy --s3-versions :s3:bucket copy || code=$?
copied=$(cd copy && grep -r . | tr : = | sort)
suffix='-v[0-9][0-9-]*'
{
  echo "entries marked IsLatest: $(sort <<<"$latest" | uniq -c | awk '{ printf "%s%s %s", (NR > 1 ? ", " : ""), $2, $1 }')"
  echo "exit code of rclone: $code"
  echo "copied as current: $(grep -v -e "$suffix" <<<"$copied" | paste -sd ' ')"
  echo "copied as history: $(sed -n "s/$suffix//p" <<<"$copied" | paste -sd ' ')"
  echo "notices of rclone: $(grep -o 'NOTICE: .*' rclone.log | cut -d ' ' -f 2-)"
} | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
entries marked IsLatest: new-deleted 1, new-overwritten 1, old-deleted 2, old-overwritten 2
exit code of rclone: 0
copied as current: new-overwritten=v2 old-deleted=v1 old-overwritten=v2
copied as history: new-deleted=v1 new-overwritten=v1
notices of rclone: old-overwritten: Duplicate object found in source - ignoring
SEEN
