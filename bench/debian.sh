# Sourced from this directory by the scripts that need a program from Debian's unstable suite. Packages are unpacked under target/
# instead of being installed, and apt-get keeps its state there, so the system is not modified and no service is started.

# Unpacks a package without its dependencies, unless it is already there, and puts its programs first on the PATH. The package comes
# from the machine's own Debian mirror, and is verified with the machine's Debian keyring.
debian_package() { # NAME PROGRAM
  local prefix=$PWD/target/debian/$1 mirror
  if [ ! -e "$prefix/installed" ]; then
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | head -1)
    [ -n "$mirror" ] || {
      echo "bench/${0##*/}: $1 requires apt-get with a Debian mirror; if one is configured, run apt-get update" >&2
      return 1
    }
    echo "bench/${0##*/}: fetching $1 from Debian unstable ..." >&2
    rm -rf "$prefix" && mkdir -p "$prefix"/apt/{lists/partial,sources.list.d} || return
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg target=Packages] $mirror unstable main" >"$prefix/apt/sources.list"
    local apt=(apt-get -qq -o Dir::State="$prefix/apt" -o Dir::State::status=/dev/null -o Dir::Cache="$prefix/apt"
      -o Dir::Etc::SourceList="$prefix/apt/sources.list" -o Dir::Etc::SourceParts="$prefix/apt/sources.list.d")
    (cd "$prefix/apt" && "${apt[@]}" --error-on=any update && "${apt[@]}" download "$1" && dpkg-deb -x ./*.deb "$prefix") >&2 &&
      rm -rf "$prefix/apt" && touch "$prefix/installed" || return
  fi
  # This fails if the program needs newer libraries than the machine has.
  "$prefix/usr/bin/$2" --version >/dev/null && export PATH=$prefix/usr/bin:$PATH
}
