# Source this file to set LAB_JAVA to the java executable of a JDK 25 or newer.
. "$(dirname "${BASH_SOURCE[0]}")/../../build/jdk.sh"
find_jdk
export LAB_JAVA=$java
