# Sourced by the scripts that compare this tree with another commit. Each build runs its own nodes and client.
# Exit codes: 2 if the commit does not exist; 3 if either build cannot be built or measured.
caller=$PWD
script=bench/${0##*/}
die() { # MESSAGE
  echo "$script: $1" >&2
  exit 3
}
cd "$(dirname "$0")" || exit 3
root=$(cd .. && pwd)
jar=$root/cli/target/quorate.jar

. ../chaos-tests/lab/jdk.sh

# $work/data holds the benchmark data. On exit, the nodes are stopped and the worktree is removed. Remaining data is kept for its logs.
mkdir -p target/compare && work=$(mktemp -d "$PWD/target/compare/run-XXXXXX") && mkdir "$work/data" || exit 3
port=${BENCH_PORT:-17400}
tree= # the tree whose nodes are running; set by `up`
finish() {
  trap '' INT TERM HUP
  down
  [ ! -e "$work/commit" ] || git worktree remove --force "$work/commit" || { rm -rf "$work/commit" && git worktree prune; }
  rmdir "$work/data" "$work" 2>/dev/null
}
child=
interrupted() { # EXIT CODE
  [ -z "$child" ] || { kill -- "-$child" && wait "$child"; } 2>/dev/null
  down
  rm -rf "$work/data"
  exit "$1"
}
trap finish EXIT
trap 'interrupted 130' INT
trap 'interrupted 143' TERM HUP

# Runs a command in its own process group, so that Ctrl-C reaches this shell, which then kills the whole group.
run() {
  set -m
  "$@" </dev/null &
  child=$!
  set +m
  wait "$child"
  local code=$?
  child=
  return "$code"
}

# Builds this tree if it has changed since this function last built it. The jar's timestamp cannot be used, because Maven does not
# rewrite a jar whose contents would be unchanged.
built=target/compare/built
build_head() {
  [ ! -e "$built" ] || [ ! -e "$jar" ] ||
    [ -n "$(find ../pom.xml ../*/pom.xml ../*/src/main -newer "$built" -print -quit)" ] || return 0
  echo "$script: building this tree ..." >&2
  rm -f "$built"
  mkdir -p target/compare && touch target/compare/began &&
    run mvn -q -f ../pom.xml -pl bench -am -DskipTests -Dmaven.test.skip=true -Dformat.skip=true package >&2 &&
    mv target/compare/began "$built" || die "failed to build this tree; see the output above"
}

# Builds the commit in $work/commit and sets $commit to its short hash.
build_commit() { # COMMIT
  git rev-parse --git-dir >/dev/null || exit 3
  commit=$(git rev-parse --short --verify --quiet "$1^{commit}") || {
    echo "$script: unknown commit \"$1\"" >&2
    exit 2
  }
  echo "$script: building $commit ..." >&2
  git worktree add --quiet --detach "$work/commit" "$commit" >&2 && run "$work/commit/quorate" version >/dev/null ||
    die "failed to build $commit; see the output above"
}

# Starts a cluster from a tree and saves the JSON output of `quorate up` in $work/data/up. Only one cluster can run at a time.
up() { # TREE [OPTION...]
  tree=$1
  run "$tree/quorate" up --data "$work/data/nodes" --base-port "$port" -o json "${@:2}" >"$work/data/up" ||
    die "failed to start a cluster from $tree: $(cat "$work/data/up")"
}
down() {
  [ -z "$tree" ] || "$tree/quorate" down --wipe --data "$work/data/nodes" >/dev/null
  tree=
  rm -f "$work/data/up"
}
