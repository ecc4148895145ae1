# shellcheck shell=bash disable=SC2034
# Helpers for the scripts that deploy/release/test runs in private namespaces. Changes to a new working directory.
set -Eeuo pipefail
trap 'echo "${BASH_SOURCE[0]}:$LINENO: failed: $BASH_COMMAND" >&2' ERR
[ $$ = 1 ] || { echo "run this script with deploy/release/test" >&2 && exit 2; }

project=$(cd "$(dirname "$0")/../../.." && pwd)
target=$project/deploy/release/target
tree=$target/tree
work=$target/tests/$(basename "$0" .sh)
mkdir -p "$work" && cd "$work"
unset "${!QUORATE_@}" "${!AWS_@}" JAVA_HOME http_proxy https_proxy HTTP_PROXY HTTPS_PROXY
PATH=$target/tools/bin:/usr/sbin:/usr/bin:/sbin:/bin
mount -t tmpfs none /run
ip link set lo up

step() { echo "--- $*"; }

quorate() { "$tree/bin/quorate" --timeout 30s "$@"; }

# Prints the names of the members, with the leader last.
restart_order() { quorate status -o json | jq -r '.nodes | sort_by(.role == "leader")[].id'; }

# Runs a command until it succeeds, for up to three minutes.
await() {
  local deadline=$((SECONDS + 180))
  until "$@" >"$work/await.log" 2>&1; do
    if [ $SECONDS -ge $deadline ]; then
      echo "timed out waiting for: $*" >&2 && cat "$work/await.log" >&2
      return 1
    fi
    sleep 1
  done
}

# Succeeds if the command fails. Unlike "!", it ends the script otherwise.
fails() { if "$@"; then echo "expected to fail: $*" >&2 && return 1; fi; }

# Succeeds if the output of the command in the other arguments matches the regular expression $1.
prints() {
  local output
  output=$("${@:2}" 2>&1) || true
  [[ $output =~ $1 ]] || { printf '%s\nshould match\n%s\nbut printed\n%s\n' "${*:2}" "$1" "$output" >&2 && return 1; }
}

# Creates the network namespaces h1 to h$1, with the addresses 10.0.0.1 and up. This script has the address 10.0.0.254.
create_hosts() {
  local n
  ip link add bridge0 type bridge && ip address add 10.0.0.254/24 dev bridge0 && ip link set bridge0 up
  for n in $(seq "$1"); do
    ip netns add "h$n"
    ip link add "veth$n" type veth peer name eth0 netns "h$n"
    ip link set "veth$n" master bridge0 up
    ip -n "h$n" address add "10.0.0.$n/24" dev eth0
    ip -n "h$n" link set eth0 up && ip -n "h$n" link set lo up
  done
}

# Makes the CLI act as the administrator of the CA in directory $1, with the endpoints $2.
use_administrator() {
  export QUORATE_CACERT=$1/ca.pem QUORATE_CLIENT_CERT=$1/admin.pem QUORATE_CLIENT_KEY=$1/admin-key.pem QUORATE_ENDPOINTS=$2
}

# Runs a command with an empty environment, apart from the variables that precede the command.
clean_env() { env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin "$@"; }
