# Shared setup for the guide scripts: runs each in a temporary directory and cleans up on exit.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
directory=$(mktemp -d)
finish() {
  status=$?
  trap - EXIT
  kill $(jobs -p) 2>/dev/null || true
  wait
  [ "$status" = 0 ] && echo "$0: every command behaved as the guide describes" || tail -n 20 "$directory"/*.log >&2
  rm -rf "$directory"
  exit "$status"
}
trap finish EXIT
trap 'echo "$0: line $LINENO failed: $BASH_COMMAND" >&2' ERR
cd "$directory"
ln -s "$root/quorate" "$root/quorate-server" .
# Several short-lived nodes share this machine, so the C2 compiler, the JIT warm-up and a large ballast file would only slow them down.
export QUORATE_JVM_OPTS="-Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC ${QUORATE_JVM_OPTS:-}"
export QUORATE_ELECTION_WARM_UP=false QUORATE_DISK_BALLAST_BYTES=1MiB

# Retries a command for up to two minutes until it succeeds, and prints its last output.
eventually() {
  local answer
  for _ in $(seq 240); do
    if answer=$(eval "$1" 2>&1); then echo "$answer" && return; fi
    sleep 0.5
  done
  printf 'timed out after two minutes: %s\n%s\n' "$1" "$answer" >&2
  return 1
}
