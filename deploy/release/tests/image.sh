# shellcheck shell=bash source=deploy/release/tests/lib.sh
# Builds the image with buildah, and runs both Compose files with podman. A local Debian root replaces the base image.
source "$(dirname "$0")/lib.sh"

export COMPOSE_IGNORE_ORPHANS=true

# These settings let podman run inside another container. crun does not support a mix of cgroup versions.
export CONTAINERS_CONF=$work/containers.conf CONTAINERS_STORAGE_CONF=$work/storage.conf DOCKER_HOST=unix:///run/podman.sock
cat >containers.conf <<END
[containers]
cgroups = "disabled"
default_ulimits = []
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
[network]
network_backend = "netavark"
network_config_dir = "$work/networks"
END
cat >storage.conf <<END
[storage]
driver = "overlay"
graphroot = "$work/storage"
runroot = "/run/containers"
END
if mountpoint --quiet /sys/fs/cgroup/unified; then umount /sys/fs/cgroup/unified; fi

step "buildah builds the image"
base=$(buildah from scratch)
cp -a "$target/roots/minimal/." "$(buildah mount "$base")"
buildah config --env PATH=/usr/sbin:/usr/bin:/sbin:/bin "$base"
buildah commit --quiet --rm "$base" base
buildah bud --quiet --isolation chroot --pull-never --build-arg BASE_IMAGE=localhost/base \
  -f "$project/deploy/Containerfile" -t docker.io/library/quorate "$tree"

step "the image runs as user 7400, and the JVM accepts the class caches"
run() { podman run --rm --network none --read-only --tmpfs /tmp:noexec "$@"; }
prints '^7400$' run --entrypoint id quorate -u
prints '^quorate [0-9]' run quorate version
prints 'quorate [0-9]' run --workdir /usr/lib/quorate --entrypoint runtime/bin/java quorate \
  @server.options -Xshare:on -XX:SharedArchiveFile=server.jsa -jar quorate.jar version
mapfile -t options < <(grep -e ^- "$tree/lib/quorate/server.options" | grep -vF jdk.incubator.vector)
prints 'quorate [0-9]' run --workdir /usr/lib/quorate --entrypoint runtime/bin/java quorate \
  "${options[@]}" -XX:AOTMode=on -XX:AOTCache=server.aot -jar quorate.jar version

podman system service --time 0 "$DOCKER_HOST" &>podman.log &
await test -S /run/podman.sock
compose() { docker-compose --progress quiet --project-directory "$project/deploy/$directory" "$@"; }
# With --rm, Compose does not return the exit status of a podman container.
client() { compose run --no-TTY client --timeout 30s "$@" </dev/null; }
# Without systemd, podman runs a health check only on request.
healthy() { podman healthcheck run "$(compose ps --all --quiet "$1")"; }
trap 'compose logs >compose.log' EXIT

step "the consensus cluster survives a crash of the leader"
directory=compose
compose up --detach
for node in n1 n2 n3; do await healthy $node; done
client kv put greeting hello
fails client kv get missing
leader=$(client status -o json | jq -r .leader)
compose kill "$leader"
client kv put greeting again
prints '^again$' client kv get greeting
client leader history

step "the health check fails on a node without a majority, and recovers"
mapfile -t others < <(printf 'n%s\n' 1 2 3 | grep -v "$leader")
compose stop "${others[0]}"
await prints 'not serving' compose exec --no-TTY "${others[1]}" quorate node health --cacert /etc/quorate/tls/ca.pem
fails healthy "${others[1]}"
compose start "$leader" "${others[0]}"
for node in n1 n2 n3; do await healthy $node; done
await client status --check
prints '[0-9a-f]{64}' compose exec --no-TTY "$leader" ls /var/cache/quorate/launcher
fails eval 'compose logs | grep -E "UnsatisfiedLinkError|native library"'
compose down --volumes --remove-orphans

step "the primary-replica cluster fails over"
directory=compose/primary-replica
compose up --detach
for node in n1 n2 n3; do await healthy $node; done
await client status --check
client kv put greeting hello
compose kill n1
client failover
prints '^hello$' client kv get greeting
compose start n1
await healthy n1
await client replication status --check
client status
compose down --volumes --remove-orphans
