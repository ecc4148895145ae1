# Sourced from this directory by the scripts that benchmark other stores. Unpacks Debian packages under target/ instead of installing
# them, so the system is not modified and no service is started.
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
ensure_program() { # PROGRAM PACKAGE
  command -v "$1" >/dev/null || { unpack "$2" && command -v "$1" >/dev/null; }
}
