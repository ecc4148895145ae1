#!/usr/bin/env bash
# CycloneDX Maven plugin: a library whose POM links to BSD-3-Clause is listed in the SBOM as BSD-4-Clause.
#
# Versions: cyclonedx-maven-plugin 2.9.3, JLine 3.30.17.
# Expected: JLine's POM has the ambiguous name "The BSD License" and the URL of BSD-3-Clause, so the URL decides.
# Happens: the name decides, and maps to BSD-4-Clause. The plugin replaces the POM's URL, so the SBOM has no trace of the conflict.
# Why it matters: BSD-4-Clause has an advertising clause, and license scanners commonly reject it.
# Seen:
#   POM: The BSD License, https://opensource.org/licenses/BSD-3-Clause
#   SBOM: BSD-4-Clause, mentions BSD-3-Clause: False
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.jline</groupId><artifactId>jline-reader</artifactId><version>3.30.17</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B org.cyclonedx:cyclonedx-maven-plugin:2.9.3:makeBom org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy \
  -Dartifact=org.jline:jline-parent:3.30.17:pom -DoutputDirectory=. >install.log 2>&1 || { cat install.log; exit 2; }

python3 - <<'PYTHON' | tee seen
import json
import xml.etree.ElementTree as xml

declared = xml.parse("jline-parent-3.30.17.pom").find("{*}licenses/{*}license")
print(f"POM: {declared.findtext('{*}name')}, {declared.findtext('{*}url')}")
component = next(c for c in json.load(open("bom.json"))["components"] if c["name"] == "jline-reader")
print(f"SBOM: {component['licenses'][0]['license']['id']}, mentions BSD-3-Clause: {'BSD-3' in json.dumps(component)}")
PYTHON
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
POM: The BSD License, https://opensource.org/licenses/BSD-3-Clause
SBOM: BSD-4-Clause, mentions BSD-3-Clause: False
SEEN
