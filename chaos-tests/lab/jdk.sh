# Source this file to set LAB_JAVA to the java of a JDK 25. Tries JAVA_HOME, then the PATH, then common installation directories.
if [ -z "${LAB_JAVA:-}" ]; then
  for home in "${JAVA_HOME:-}" "$(readlink -f "$(command -v java)" | sed 's,/bin/java$,,')" /usr/lib/jvm/* /opt/*; do
    grep -qs '^JAVA_VERSION="25' "$home/release" && LAB_JAVA=$home/bin/java && break
  done
fi
[ -n "${LAB_JAVA:-}" ] || {
  echo "$0: found no JDK 25; set JAVA_HOME" >&2
  exit 3
}
export LAB_JAVA
