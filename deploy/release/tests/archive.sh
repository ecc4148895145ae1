# shellcheck shell=bash source=deploy/release/tests/lib.sh
# Runs a three-node cluster from the archive, as an ordinary user in a Debian root without Java and with a noexec /tmp.
source "$(dirname "$0")/lib.sh"

cp -a "$target/roots/minimal" root
mkdir "root/opt/any directory"
tar -xf "$target"/dist/quorate-*.tar.xz -C "root/opt/any directory" --strip-components=1
ln -s "/opt/any directory/bin/quorate" root/usr/local/bin/quorate
mount -t proc none root/proc && mount --bind /dev root/dev && mount -t tmpfs -o noexec none root/tmp
install -d -o 1000 root/home/user
echo "127.0.0.1 localhost $(hostname)" >root/etc/hosts
inside() { clean_env PATH=/usr/local/bin:/usr/bin:/bin "$(type -P chroot)" --userspec=1000:1000 root env -C /home/user "$@"; }

step "the root has no Java"
fails inside sh -c 'command -v java'
inside quorate version
inside env -C "/opt/any directory" CDPATH=. bin/quorate version

step "three nodes with TLS survive a crash of the leader"
inside quorate up --tls --timeout 2m
inside quorate kv put greeting hello
inside quorate node health --timeout 30s
prints 'requires TLS' inside env -C / quorate node health --timeout 30s
inside quorate kill "$(inside quorate status -o json | jq -r .leader)"
prints '^hello$' inside quorate kv get greeting --timeout 30s

step "search and backups have the modules that they need"
inside quorate collection create pages --dimension 3 --text-field body --timeout 30s
inside quorate doc insert pages p1 --vector '[1, 0, 0]' --metadata '{"body": "Leader election"}' --timeout 30s
prints p1 inside quorate doc search pages --text election --vector '[1, 0, 0]' --timeout 30s
inside quorate backup create backups --timeout 1m
inside quorate backup verify backups
inside quorate down
fails grep -E 'UnsatisfiedLinkError|NoClassDefFoundError|native library' root/home/user/.quorate/*/*.log

step "no native library was extracted"
prints '^$' find root/home root/tmp -name '*.so'

step "the JVM accepts all class caches at their new location"
home="/opt/any directory/lib/quorate"
java=(inside "$home/runtime/bin/java")
prints '^.*quorate [0-9]' "${java[@]}" "@$home/commands.options" -XX:AOTMode=on "-XX:AOTCache=$home/commands.aot" -jar "$home/quorate.jar" version
prints '^.*quorate [0-9]' "${java[@]}" "@$home/server.options" -Xshare:on "-XX:SharedArchiveFile=$home/server.jsa" -jar "$home/quorate.jar" version
mapfile -t options < <(grep -e ^- "root$home/server.options" | grep -vF jdk.incubator.vector)
prints '^.*quorate [0-9]' "${java[@]}" "${options[@]}" -XX:AOTMode=on "-XX:AOTCache=$home/server.aot" -jar "$home/quorate.jar" version
