# shellcheck shell=bash
# Sourced by the scripts that need a JDK. Defines find_jdk.

# Sets $version to the feature release of the JDK at $1, or to 0 if there is none. Reads the release file to avoid starting a JVM.
version_of() {
  version=0
  local line
  [ -x "$1/bin/javac" ] || return 0
  if [ -r "$1/release" ]; then
    while IFS= read -r line || [ -n "$line" ]; do
      [[ $line =~ ^JAVA_VERSION=\"?([0-9]+) ]] && version=${BASH_REMATCH[1]} && return 0
    done <"$1/release"
  fi
  line=$("$1/bin/java" -version 2>&1) || return 0
  [[ $line =~ version\ \"([0-9]+) ]] && version=${BASH_REMATCH[1]}
  return 0
}

other_jdks=""
# Sets $java if it is still empty and the JDK at $1 has the version that pom.xml requires.
try_jdk() {
  [ -z "$java" ] && [ -n "$1" ] || return 0
  version_of "$1"
  if [ "$version" -eq 25 ]; then java=$1/bin/java; elif [ "$version" -gt 0 ]; then other_jdks="$other_jdks  Java $version in $1"$'\n'; fi
}

# Sets $java to the java executable of a JDK 25, or exits.
find_jdk() {
  local jdk on_path
  java=""
  try_jdk "${JAVA_HOME:-}"
  # On macOS, /usr/bin/java is a stub that loops if JAVA_HOME is /usr.
  if [ -z "$java" ] && on_path=$(command -v java) && ! [[ $on_path == /usr/bin/java && -x /usr/libexec/java_home ]]; then
    on_path=$(readlink -f "$on_path" 2>/dev/null || echo "$on_path")
    try_jdk "${on_path%/bin/java}"
  fi
  if [ -z "$java" ]; then
    for jdk in /usr/lib/jvm/* /usr/java/* /opt/java/* "$HOME"/.sdkman/candidates/java/* "$HOME"/.jdks/*; do try_jdk "$jdk"; done
  fi
  if [ -z "$java" ] && [ -x /usr/libexec/java_home ]; then
    try_jdk "$(/usr/libexec/java_home -v 25 2>/dev/null || true)"
  fi
  if [ -z "$java" ]; then
    {
      echo "$0: JDK 25 is required, but none was found."
      if [ -n "$other_jdks" ]; then printf 'These JDKs have another version:\n%s' "$other_jdks"; fi
      echo "Searched JAVA_HOME, PATH, /usr/lib/jvm, /usr/java, /opt/java, ~/.sdkman, ~/.jdks and, on macOS, java_home."
      echo "Install JDK 25 (a package such as openjdk-25-jdk or temurin-25-jdk, or: sdk install java 25-tem), or set JAVA_HOME."
    } >&2
    exit 1
  fi
}
