# Source this file to set LAB_JAVA to the java executable of a JDK 25. Exits with 3 if there is none.
LAB_JAVA=$(. "$(dirname "${BASH_SOURCE[0]}")/../../deploy/build/jdk.sh" && find_jdk && echo "$java") || exit 3
export LAB_JAVA
