# Sourced by the scripts that start clusters from this tree or from another commit. Each build runs its own nodes and client.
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
export SKIP_QUORATE_BUILD=1 # see ./quorate; a tree must not change during a measurement

# $work/data holds the benchmark data. On exit, the nodes are stopped. Remaining data is kept for its logs.
mkdir -p target/runs && work=$(mktemp -d "$PWD/target/runs/run-XXXXXX") && mkdir "$work/data" || exit 3
port=${BENCH_PORT:-17400}
tree= # the tree whose nodes are running; set by `up`
kill_detached_nodes() {
  local pid
  for pid in $(pgrep -x java); do ! grep -qsF -- "$work/data/" "/proc/$pid/cmdline" || kill -KILL "$pid"; done
}
finish() {
  trap '' INT TERM HUP
  down
  kill_detached_nodes
  rmdir "$work/data" "$work" 2>/dev/null
}
child=
interrupted() { # EXIT CODE
  [ -z "$child" ] || { kill -- "-$child" && wait "$child"; } 2>/dev/null
  down
  kill_detached_nodes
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

# Builds modules of a tree, or with an older tree, whatever its launcher builds, and records its classes. Scripts must not run Maven in
# any other way, because a JVM silently ignores a class archive once a jar has been rewritten.
build_tree() { # TREE MODULE|MAVEN_OPTION...
  if [ -x "$1/deploy/build/quick" ]; then run "$1/deploy/build/quick" "${@:2}" >&2; else run env -u SKIP_QUORATE_BUILD "$1/quorate" version >/dev/null; fi
  local code=$?
  # Only some builds record these, which would favor one side of a comparison.
  rm -f "$1"/cli/target/{commands,quorate}.aot
  # If only an adapter has failed to build, the other stores are still measured.
  [[ $code != 0 && $* != *--fail-at-end* ]] || record_classes "$1"
  return "$code"
}
build_head() {
  build_tree "$root" bench || die "failed to build this tree; see the output above"
}

# Succeeds if both the launcher and the JVM accept a tree's class archive, and its linked AOT cache unless the tree is too old for one.
has_class_caches() { # TREE
  local target=$1/cli/target options
  env -C "$target" sha256sum -c server.jsa.sha256 &&
    "$LAB_JAVA" "@$1/cli/server.options" -Xmx512m -Xshare:on -XX:SharedArchiveFile="$target/server.jsa" -jar "$target/quorate.jar" version || return
  grep -qF server.aot "$1/quorate" || return 0
  mapfile -t options < <(grep -e ^- "$1/cli/server.options" | grep -vF jdk.incubator.vector)
  "$LAB_JAVA" "${options[@]}" -Xmx512m -XX:AOTMode=on -XX:AOTCache="$target/server.aot" -jar "$target/quorate.jar" version
}

# Records a built tree's classes as its release build does, so that its nodes start as they would from a package.
record_classes() { # TREE
  grep -qE 'server\.(jsa|aot)' "$1/quorate" || return 0 # the oldest packages have no class cache
  ! has_class_caches "$1" >/dev/null 2>&1 || return 0
  echo "$script: recording the classes of $1 ..." >&2
  rm -f "$1"/cli/target/server.{jsa,aot}
  local jar=$1/cli/target/quorate.jar log=$work/data/classes.log
  local record=("$1/deploy/build/record-classes" "$LAB_JAVA" "$jar" ../server.options)
  # Older trees use only an AOT cache, without linked classes.
  [ -x "${record[0]}" ] || record=("$LAB_JAVA" @../server.options -Xmx512m -XX:TieredStopAtLevel=1 -XX:-AOT{RecordTraining,ClassLinking,AdapterCaching}
    -XX:AOTCacheOutput=server.aot -cp "$jar" io.quorate.harness.local.AotTrainingRun server.aot)
  run env -C "$1/cli/target" "${record[@]}" >"$log" 2>&1 || die "failed to record the classes of $1; see $log"
  [ ! -x "$1/deploy/build/record-classes" ] || has_class_caches "$1" >>"$log" 2>&1 || die "a class cache of $1 is unusable; see $log"
  rm "$log"
}

# Prints the short hash of this tree's commit, and whether anything but the results and their plots has changed since.
describe_head() {
  local hash
  hash=$(git rev-parse --short HEAD) || return
  [ -z "$(git status --porcelain -- .. ':!results' ':!../docs/images/performance')" ] && echo "$hash" || echo "$hash with changes"
}

# Sets $commit to the short hash of a commit, and $commit_tree to a built copy of it, which is kept for later runs. A directory that
# contains a built source tree is not rebuilt.
build_commit() { # COMMIT | DIRECTORY
  if commit_tree=$(cd "$caller" && realpath -qe -- "$1") && [ -x "$commit_tree/quorate" ]; then
    [ -e "$commit_tree/cli/target/quorate.jar" ] || die "$commit_tree has not been built; run its ./quorate --version"
    commit=tree-${commit_tree##*/}
    [ ! -e "$commit_tree/.git" ] || commit=$(git -C "$commit_tree" rev-parse --short HEAD) || exit 3
    record_classes "$commit_tree"
  else
    git rev-parse --git-dir >/dev/null || exit 3
    commit=$(git rev-parse --short --verify --quiet "$1^{commit}") || {
      echo "$script: unknown commit \"$1\"" >&2
      exit 2
    }
    commit_tree=$PWD/target/trees/$commit
    if [ ! -x "$commit_tree/quorate" ]; then
      rm -rf "$commit_tree"
      git clone --quiet --shared --no-checkout "$root" "$commit_tree" && git -C "$commit_tree" checkout --quiet --detach "$commit" ||
        die "failed to check out $commit"
    fi
    build_tree "$commit_tree" cli || die "failed to build $commit; see the output above"
  fi
}

# Prints the environment with which `quorate up` starts a tree's nodes as its systemd unit does, one variable per line. The caller's
# QUORATE_JVM_OPTS is appended to the unit's, and QUORATE_MEMORY_BUDGET is passed on.
production_environment() { # TREE
  local unit options
  unit=$(sed -n 's/^Environment=//p' "$1/deploy/systemd/quorate.service" | xargs -r -n 1)
  options=$(sed -n 's/^QUORATE_JVM_OPTS=//p' <<<"$unit")
  # `quorate up` does not run the launcher, which derives further options from the memory budget, except in older versions.
  local sizing=io.quorate.server.LauncherOptions
  if grep -qs "$sizing" "$1/quorate"; then
    # The options depend only on the budget, but the configuration must be complete.
    options="$(QUORATE_JVM_OPTS="$options ${QUORATE_JVM_OPTS:-}" "$LAB_JAVA" -cp "$1/cli/target/quorate.jar" "$sizing" \
      --set node.name=n1 --set node.data_dir="$work/data/n1" --set members=n1=127.0.0.1:7400 | sed -n 1p) $options"
  fi
  # Restore two defaults of glibc, which `quorate up` changes in older versions.
  printf '%s\n' MALLOC_TOP_PAD_=131072 GLIBC_TUNABLES=glibc.malloc.hugetlb=0
  grep -v -e ^QUORATE_JVM_OPTS= -e '^$' <<<"$unit"
  [ -z "${QUORATE_MEMORY_BUDGET:-}" ] || echo "QUORATE_MEMORY_BUDGET=$QUORATE_MEMORY_BUDGET"
  # `quorate up` uses its own options if the variable is empty.
  echo "QUORATE_JVM_OPTS=${options:--XX:+ExitOnOutOfMemoryError} ${QUORATE_JVM_OPTS:-}"
}

# Starts a cluster from a tree with its production JVM options, and saves the JSON output of `quorate up` in $work/data/up. Only one
# cluster can run at a time. Commands that restart its nodes need "${environment[@]}".
up() { # TREE [OPTION...]
  tree=$1
  mapfile -t environment < <(production_environment "$tree")
  run env "${environment[@]}" "$tree/quorate" up --data "$work/data/nodes" --base-port "$port" -o json "${@:2}" >"$work/data/up" ||
    die "failed to start a cluster from $tree: $(cat "$work/data/up")"
}
down() {
  [ -z "$tree" ] || "$tree/quorate" down --wipe --data "$work/data/nodes" >/dev/null
  tree=
  rm -f "$work/data/up"
}

# Prints the median of a column of $work/data/rows.
median() { awk "{ print \$$1 }" "$work/data/rows" | sort -n | awk '{ v[NR] = $1 } END { print (v[int((NR + 1) / 2)] + v[int(NR / 2) + 1]) / 2 }'; }
