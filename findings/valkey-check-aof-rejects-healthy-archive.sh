#!/usr/bin/env bash
# Valkey: the tool for point-in-time restore rejects the healthy files of a server of the same version.
#
# Versions: valkey-server 9.1.0 (conda-forge).
# Expected: with `aof-timestamp-enabled yes`, `valkey-check-aof --truncate-to-timestamp T` removes the commands after T.
# Happens: the base file of the append-only directory is in RDB format, and its signature is now VALKEY instead of REDIS. The tool
#   does not recognize it, parses the file as commands, and reports a format error. It truncates nothing, and the `--fix` that it
#   recommends fails too. The server loads the same files. With `aof-use-rdb-preamble no`, the restore works.
#   A fix was proposed in September 2026 (valkey-io/valkey#4739).
# Why it matters: nothing fails until the day of the restore, and then the message says that the archive is damaged. The archive is
#   intact: pass the incremental file to the tool instead of the manifest.
# Seen:
#   RDB base, manifest: exit code 1, appendonly.aof.1.base.rdb format error
#   RDB base, --fix: exit code 1, appendonly.aof.1.base.rdb format error
#   after a restart: deleted key is missing, other key is present
#   RDB base, incremental file: exit code 0, Successfully truncated
#   after a restart: deleted key is present, other key is present
#   command base, manifest: exit code 0, Successfully truncated
#   after a restart: deleted key is present, other key is present
set -euo pipefail
dir=$(mktemp -d) && trap 'kill "${server:-}" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
cd "$dir"
micromamba create -y -q -p "$dir/env" -c conda-forge valkey-server=9.1.0 >install.log 2>&1 || { cat install.log; exit 2; }

cli() { env/bin/valkey-cli -s valkey.sock "$@"; }
start() {
  env/bin/valkey-server --port 0 --unixsocket valkey.sock --save '' --appendonly yes --aof-timestamp-enabled yes \
    --aof-use-rdb-preamble "$preamble" >>server.log 2>&1 &
  server=$!
  for _ in $(seq 100); do [[ $(cli ping 2>&1) == PONG ]] && return; sleep 0.1; done
  cat server.log >&2; exit 2
}
stop() { kill "$server"; wait "$server"; }
record_mistake() { # Writes two keys, and deletes one of them after the time $target.
  rm -rf appendonlydir
  start
  cli mset deleted 1 other 2 >/dev/null
  target=$(date +%s)
  sleep 2
  cli del deleted >/dev/null
  stop
}
check() { # LABEL ARGUMENT...
  local code=0
  env/bin/valkey-check-aof "${@:2}" <<<y >check.log 2>&1 || code=$?
  echo "$1: exit code $code, $(grep -oE '[^ ]+ format error|Successfully truncated' check.log)"
}
state() { if [[ $(cli exists "$1") == 1 ]]; then echo present; else echo missing; fi; }
restart() {
  start
  echo "after a restart: deleted key is $(state deleted), other key is $(state other)"
  stop
}

manifest=appendonlydir/appendonly.aof.manifest
{
  preamble=yes
  record_mistake
  check 'RDB base, manifest' --truncate-to-timestamp "$target" $manifest
  check 'RDB base, --fix' --fix $manifest
  restart
  check 'RDB base, incremental file' --truncate-to-timestamp "$target" appendonlydir/*.incr.aof
  restart
  preamble=no
  record_mistake
  check 'command base, manifest' --truncate-to-timestamp "$target" $manifest
  restart
} >seen
cat seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
RDB base, manifest: exit code 1, appendonly.aof.1.base.rdb format error
RDB base, --fix: exit code 1, appendonly.aof.1.base.rdb format error
after a restart: deleted key is missing, other key is present
RDB base, incremental file: exit code 0, Successfully truncated
after a restart: deleted key is present, other key is present
command base, manifest: exit code 0, Successfully truncated
after a restart: deleted key is present, other key is present
SEEN
