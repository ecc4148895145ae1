# Sourced by the scripts that measure other stores, in this folder: programs of Debian's packages, unpacked into a folder of ours and
# not installed. So nothing of the system changes, and no service is started.
debian=$PWD/target/peers/debian
export PATH=$debian/usr/bin:$debian/usr/sbin:$PATH
fetch() {
  mkdir -p "$debian/archives/partial"
  apt-get -qq -y --no-install-recommends --download-only -o Debug::NoLocking=true -o Dir::Cache::archives="$debian/archives" \
    install "$1" >&2
}
unpack() { # PACKAGE
  echo "bench/${0##*/}: fetching Debian's $1 ..." >&2
  fetch "$1" || { apt-get -qq update >&2 && fetch "$1"; } || return
  for package in "$debian"/archives/*.deb; do dpkg-deb -x "$package" "$debian" || return; done
}
unpacked() { # PROGRAM PACKAGE
  command -v "$1" >/dev/null || { unpack "$2" && command -v "$1" >/dev/null; }
}
