#!/usr/bin/env bash
# JDK 17 accepts a valid EdDSA signature of an empty message passed as a byte array, but rejects it for a ByteBuffer.
#
# Versions: the installed OpenJDK 17 (seen with Debian's 17.0.15). Temurin 25.0.3 returns true in every case.
# Expected: the overloads of `Signature.update` are interchangeable. RFC 8032 allows an empty message.
# Happens: `verify` returns true after `update(new byte[0])`. It returns false, without an exception, after `update` with
#   an empty ByteBuffer or when `update` was never called.
# Why it matters: code that streams a file into a verifier makes no call for an empty file and reports a bad signature.
#   A check that a private key matches its certificate by signing nothing rejects a correct key. Call
#   `update(new byte[0])` first.
# Seen:
#   Ed25519: empty array true, empty ByteBuffer false, no update false
#   Ed448: empty array true, empty ByteBuffer false, no update false
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
[[ $(java -version 2>&1) == *'version "17.'* ]] || { echo "This script requires Java 17 on the PATH."; exit 2; }

cat >Empty.java <<'JAVA'
import java.nio.ByteBuffer;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.util.ArrayList;
import java.util.List;

public class Empty {
  public static void main(String[] args) throws Exception {
    for (String algorithm : List.of("Ed25519", "Ed448")) {
      var keys = KeyPairGenerator.getInstance(algorithm).generateKeyPair();
      var signer = Signature.getInstance(algorithm);
      signer.initSign(keys.getPrivate());
      signer.update(new byte[0]);
      byte[] signature = signer.sign();
      var results = new ArrayList<String>();
      for (String input : List.of("empty array", "empty ByteBuffer", "no update")) {
        var verifier = Signature.getInstance(algorithm);
        verifier.initVerify(keys.getPublic());
        switch (input) {
          case "empty array" -> verifier.update(new byte[0]);
          case "empty ByteBuffer" -> verifier.update(ByteBuffer.allocate(0));
          default -> {}
        }
        results.add(input + " " + verifier.verify(signature));
      }
      System.out.println(algorithm + ": " + String.join(", ", results));
    }
  }
}
JAVA
java Empty.java 2>errors | tee seen || { cat errors; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
Ed25519: empty array true, empty ByteBuffer false, no update false
Ed448: empty array true, empty ByteBuffer false, no update false
SEEN
