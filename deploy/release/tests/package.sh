# shellcheck shell=bash source=deploy/release/tests/lib.sh
# Follows deploy/README.md on three Debian containers that run systemd, and then upgrades and removes the package.
source "$(dirname "$0")/lib.sh"

deb=$(echo "$target"/dist/quorate_*.deb)

# Runs a command in container $1.
on() { clean_env nsenter --target "$(cat "h$1.pid")" --all "${@:2}"; }

find_init() { pgrep --parent "$2" --exact systemd >"h$1.pid"; }

boot() {
  local cgroup=/sys/fs/cgroup/systemd
  [ -d $cgroup ] || cgroup=/sys/fs/cgroup
  cp -a "$target/roots/systemd" "h$1"
  cp -l "$deb" "h$1/srv/quorate.deb"
  rm -f "h$1/etc/machine-id"
  # Each systemd needs a control group of its own.
  mkdir -p "$cgroup/quorate-release-test-$1"
  (
    echo 0 >"$cgroup/quorate-release-test-$1/cgroup.procs"
    [ $cgroup = /sys/fs/cgroup ] || export SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=0
    exec systemd-nspawn --boot --directory "h$1" --register=no --keep-unit --console=passive --network-namespace-path="/run/netns/h$1"
  ) >"h$1.log" 2>&1 &
  await find_init "$1" $!
  await prints 'running|degraded' on "$1" systemctl is-system-running
}

clean_up() {
  local n
  for n in 1 2 3; do
    [ -s "h$n.pid" ] || continue
    on "$n" journalctl --unit quorate --no-pager >"h$n.journal" || true
    kill -KILL "$(cat "h$n.pid")"
  done
  wait
  find /sys/fs/cgroup -depth -type d -path '*/quorate-release-test-*' -delete || true
}
trap clean_up EXIT

property() { on "$1" systemctl show quorate --value --property "$2"; }

step "lintian reports no errors"
lintian --fail-on error "$deb"

step "installing the package does not start a node"
create_hosts 3
for n in 1 2 3; do
  boot $n
  fails on $n sh -c 'command -v java'
  on $n dpkg --install /srv/quorate.deb
  prints '^inactive$' property $n ActiveState
done
prints 'quorate kv put user:1' on 1 man quorate-kv-put
prints quorate on 1 bash -c 'source /usr/share/bash-completion/completions/quorate && complete -p quorate'

step "the installed configuration runs a single node"
on 1 systemctl start quorate
await on 1 quorate node health
on 1 systemctl stop quorate
on 1 rm -r /var/lib/quorate

step "an invalid configuration is not restarted"
on 1 sh -c 'echo QUORATE_MISSPELLED=1 >/etc/quorate/environment && systemctl start quorate'
await prints '^failed$' property 1 ActiveState
prints '^0$' property 1 NRestarts
on 1 rm /etc/quorate/environment

step "three nodes form a cluster"
quorate certs create --dir tls --node n1=10.0.0.1 --node n2=10.0.0.2 --node n3=10.0.0.3 >/dev/null
use_administrator "$work/tls" 10.0.0.1:7400,10.0.0.2:7400,10.0.0.3:7400
for n in 1 2 3; do
  cp -r tls "h$n/srv/quorate-tls"
  on $n install -m 644 "/usr/share/doc/quorate/deploy/three-nodes/n$n.yaml" /etc/quorate/node.yaml
  on $n install -m 640 -g quorate /srv/quorate-tls/{ca,"n$n","n$n-key"}.pem /etc/quorate/tls/
  on $n systemctl enable --now quorate
done
await quorate status --check
quorate kv put greeting hello

step "systemd restarts a node that crashed"
on 2 systemctl kill --signal KILL quorate
await prints '^1$' property 2 NRestarts
await quorate status --check
on 2 grep -q /server.aot "/proc/$(property 2 MainPID)/maps"
[ -n "$(ls h2/var/cache/quorate/launcher)" ]

step "a rolling upgrade of the package loses no write"
dpkg-deb --raw-extract "$deb" newer
sed -i 's/^Version: .*/&+1/' newer/DEBIAN/control
dpkg-deb -Znone --build newer newer.deb
(
  count=0
  while [ ! -e stop-writing ]; do
    count=$((count + 1))
    quorate kv put "upgrade/$count" value --if-absent >/dev/null
    echo $count >written
  done
) &
writer=$!
order=$(restart_order)
for n in ${order//n/}; do
  await quorate node ok-to-stop "n$n"
  before=$(property "$n" MainPID)
  cp -l newer.deb "h$n/srv/newer.deb"
  on "$n" dpkg --install /srv/newer.deb
  await quorate node health --endpoints "10.0.0.$n:7400"
  [ "$(property "$n" MainPID)" != "$before" ]
  cmp "h$n/etc/quorate/node.yaml" "$project/deploy/three-nodes/n$n.yaml"
done
touch stop-writing && wait $writer
await quorate status --check
prints "^$(cat written)\$" eval 'quorate kv scan upgrade/ --limit 100000 | grep -c upgrade/'
quorate status

step "a stopped node stays stopped during an upgrade"
on 3 systemctl stop quorate
prints '^success$' property 3 Result
on 3 dpkg --install /srv/newer.deb
prints '^inactive$' property 3 ActiveState

step "purging the package stops the node and keeps its data"
on 1 dpkg --purge quorate
fails on 1 systemctl is-active quorate
[ ! -e h1/usr/lib/quorate ]
[ ! -e h1/var/cache/quorate ]
[ -n "$(ls h1/var/lib/quorate)" ]

step "the archive replaces the package, with the commands in deploy/README.md"
on 1 userdel quorate
cp -l "$target"/dist/quorate-*.tar.xz h1/srv/
sed -n '/^### Installing the archive/,/^### M/p' "$project/deploy/README.md" | sed -n '/^```sh/,/^```$/{/^```/!p}' >h1/srv/install.sh
on 1 env -C /srv sh -e install.sh
on 1 chown -R quorate /var/lib/quorate
on 1 install -m 644 /usr/share/doc/quorate/deploy/three-nodes/n1.yaml /etc/quorate/node.yaml
on 1 install -m 640 -g quorate /srv/quorate-tls/{ca,n1,n1-key}.pem /etc/quorate/tls/
on 1 systemctl enable --now quorate
await quorate node health --endpoints 10.0.0.1:7400
prints '^hello$' quorate kv get greeting
