#!/usr/bin/env bash
# cfssl merges the organizational units of a signing request, and OpenSSL and keytool then print them in opposite orders.
#
# Versions: golang-cfssl 1.2.0+git20160825.89.7fb22c8-3.1+b11 (Debian 12; later releases were not tested). The output was
#   read with OpenSSL 3 and the keytool of Java 17.
# Expected: signing a request keeps its subject, and two tools that print a subject in RFC 2253 order agree on it.
# Happens: cfssl puts two OU attributes into one multi-valued RDN, which is an unordered set, so their hierarchy is lost:
#   engineering/db and db/engineering get the same subject. OpenSSL and keytool list that set in opposite orders.
#   cfssl also drops DC and UID attributes.
# Why it matters: a subject copied from the request or from `openssl x509` into an access rule is not the string that a
#   Java tool shows for the certificate. Compare parsed attributes instead of strings.
# Seen:
#   request /O=acme/OU=engineering/OU=db/CN=n1
#     openssl CN=n1,OU=engineering+OU=db,O=acme
#     keytool CN=n1,OU=db+OU=engineering,O=acme
#   request /O=acme/OU=db/OU=engineering/CN=n1
#     openssl CN=n1,OU=engineering+OU=db,O=acme
#     keytool CN=n1,OU=db+OU=engineering,O=acme
#   request /DC=com/DC=acme/UID=7/CN=n1
#     openssl CN=n1
#     keytool CN=n1
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
{
  apt-get download golang-cfssl=1.2.0+git20160825.89.7fb22c8-3.1+b11 && dpkg -x golang-cfssl*.deb cfssl
} >install.log 2>&1 || { cat install.log; exit 2; }

key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes)
openssl req -x509 "${key[@]}" -subj /CN=ca -keyout ca.key -out ca.pem 2>/dev/null
for subject in /O=acme/OU=engineering/OU=db/CN=n1 /O=acme/OU=db/OU=engineering/CN=n1 /DC=com/DC=acme/UID=7/CN=n1; do
  openssl req -new "${key[@]}" -subj $subject -keyout node.key -out request.csr 2>/dev/null
  cfssl/usr/bin/cfssl sign -ca ca.pem -ca-key ca.key request.csr 2>/dev/null | cfssl/usr/bin/cfssljson -bare node
  echo "request $subject"
  echo "  openssl $(openssl x509 -in node.pem -noout -subject -nameopt RFC2253 | sed 's/^subject=//')"
  echo "  keytool $(keytool -J-Duser.language=en -printcert -file node.pem | sed -n 's/^Owner://p' | tr -d ' ')"
done | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
request /O=acme/OU=engineering/OU=db/CN=n1
  openssl CN=n1,OU=engineering+OU=db,O=acme
  keytool CN=n1,OU=db+OU=engineering,O=acme
request /O=acme/OU=db/OU=engineering/CN=n1
  openssl CN=n1,OU=engineering+OU=db,O=acme
  keytool CN=n1,OU=db+OU=engineering,O=acme
request /DC=com/DC=acme/UID=7/CN=n1
  openssl CN=n1
  keytool CN=n1
SEEN
