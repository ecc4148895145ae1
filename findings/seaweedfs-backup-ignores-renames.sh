#!/usr/bin/env bash
# SeaweedFS: the continuous backup ignores renames, so a file that is replaced atomically disappears from the backup.
#
# Versions: seaweedfs 4.18 (conda-forge), `weed filer.backup -doDeleteFiles` with a local directory as its sink; curl.
# Expected: the backup follows the filer's change log, and has the same files as the source once it has caught up.
# Happens: a rename within the directory is applied as an update of the old name, and the new name never appears. If the rename
#   replaces a file, the deletion of that file is applied. If the old name is used again, as in log rotation, the renamed content is
#   overwritten and is no longer in the backup under any name. No warning or error is logged.
#   The project changed the handling of renames in June 2026 (seaweedfs/seaweedfs#9895); later versions were not tested.
# Why it matters: databases and backup tools publish a file by writing it under a temporary name and renaming it. The backup of such
#   a directory has the temporary names, which readers ignore or clean up. Compare listings before you rely on it.
# Seen:
#   before, source: app.log=monday manifest=v1
#   before, backup: app.log=monday manifest=v1
#   after, source: app.log=tuesday app.log.1=monday manifest=v2
#   after, backup: app.log=tuesday manifest.tmp=v2
#   warnings and errors of the backup: 0
set -euo pipefail
processes=()
dir=$(mktemp -d) && trap 'kill "${processes[@]}" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-21480}
cd "$dir"
micromamba create -y -q -p "$dir/env" -c conda-forge seaweedfs=4.18 >install.log 2>&1 || { cat install.log; exit 2; }

filer=127.0.0.1:$((port + 2))
put() { curl -sf -o /dev/null -X PUT -H 'Content-Type: text/plain' --data-binary "$2" "http://$filer/files/$1"; }
rename() { curl -sf -X POST "http://$filer/files/$2?mv.from=/files/$1"; }
await() {
  for _ in $(seq 120); do "$@" 2>/dev/null && return; sleep 0.5; done
  echo "timed out waiting for: $*" >&2; cat ./*.log >&2; exit 2
}
in_source() { curl -sf "http://$filer/files/$1"; }
in_backup() { cat "backup/$1" 2>/dev/null; }
compare() {
  local side name content
  for side in source backup; do
    printf '%s, %s:' "$1" $side
    for name in app.log app.log.1 manifest manifest.tmp; do
      if content=$("in_$side" $name); then printf ' %s=%s' $name "$content"; fi
    done
    echo
  done
}

mkdir data backup
env/bin/weed server -dir=data -ip=127.0.0.1 -master.port="$port" -volume.port=$((port + 1)) -filer -filer.port=$((port + 2)) \
  -filer.localSocket="$dir/filer.sock" -master.volumeSizeLimitMB=16 -volume.max=30 -master.telemetry=false >server.log 2>&1 &
processes+=($!)
await put manifest v1
put app.log monday
printf '[sink.local]\nenabled = true\ndirectory = "%s"\n' "$dir/backup" >replication.toml
env/bin/weed filer.backup -filer="$filer" -filerPath=/files -doDeleteFiles >backup.log 2>&1 &
processes+=($!)
await grep -q monday backup/app.log

{
  compare before
  put manifest.tmp v2
  rename manifest.tmp manifest
  rename app.log app.log.1
  put app.log tuesday
  # Changes are applied in order, so the backup has caught up when the last one arrives.
  await grep -q tuesday backup/app.log
  compare after
  echo "warnings and errors of the backup: $(grep -c '^[WE][0-9]' backup.log)"
} >seen
cat seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
before, source: app.log=monday manifest=v1
before, backup: app.log=monday manifest=v1
after, source: app.log=tuesday app.log.1=monday manifest=v2
after, backup: app.log=tuesday manifest.tmp=v2
warnings and errors of the backup: 0
SEEN
