# Sourced by the scripts that need a program from a specific Debian suite. Packages are unpacked under ./target/debian
# instead of being installed, and apt-get keeps its state there, so the system is not modified and no service is started.

# Unpacks packages into target/debian/NAME, unless it exists. They come from $DEBIAN_MIRROR or the machine's own Debian mirror, and are
# verified with the machine's Debian keyring. --with-dependencies adds all dependencies except the C library.
debian_unpack() { # NAME SUITE [--with-dependencies] PACKAGE...
  local prefix=$PWD/target/debian/$1 suite=$2 download=(download) mirror
  shift 2
  if [ "$1" = --with-dependencies ]; then
    download=(install --download-only --no-install-recommends -o Dir::Cache::archives="$prefix/apt" -o Debug::NoLocking=true)
    shift
  fi
  if [ ! -e "$prefix/installed" ]; then
    mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | sed -n 1p)}
    [ -n "$mirror" ] || {
      echo "${0##*/}: $1 requires apt-get with a Debian mirror; run apt-get update, or set DEBIAN_MIRROR to a mirror's URL" >&2
      return 1
    }
    echo "${0##*/}: fetching $* from Debian $suite ..." >&2
    rm -rf "$prefix" && mkdir -p "$prefix"/apt/{lists/partial,sources.list.d} || return
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg target=Packages] $mirror $suite main" >"$prefix/apt/sources.list"
    local apt=(apt-get -qq -o Dir::State="$prefix/apt" -o Dir::State::status=/dev/null -o Dir::Cache="$prefix/apt"
      -o Dir::Etc::SourceList="$prefix/apt/sources.list" -o Dir::Etc::SourceParts="$prefix/apt/sources.list.d")
    (cd "$prefix/apt" && "${apt[@]}" --error-on=any update && "${apt[@]}" "${download[@]}" "$@" && rm -f libc6_*.deb &&
      for package in ./*.deb; do dpkg-deb -x "$package" "$prefix" || exit; done) >&2 &&
      rm -rf "$prefix/apt" && touch "$prefix/installed" || return
  fi
}

# Unpacks packages without their dependencies into a directory that is named after the first one, and puts their programs first on the PATH.
debian_packages() { # SUITE PROGRAM PACKAGE...
  local program=$2 prefix=$PWD/target/debian/$3
  debian_unpack "$3" "$1" "${@:3}" || return
  # This fails if the program needs newer libraries than the machine has.
  "$prefix/usr/bin/$program" --version >/dev/null && export PATH=$prefix/usr/bin:$PATH
}
