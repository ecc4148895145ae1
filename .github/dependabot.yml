version: 2
updates:
  - package-ecosystem: maven
    directories: [/, /examples/*]
    schedule:
      interval: weekly
    groups:
      maven:
        update-types: [minor, patch]
    ignore:
      - dependency-name: "io.quorate:*"
      # A node refuses to start with an untested version. See docs/development/design/ratis-workarounds.md.
      - dependency-name: "org.apache.ratis:*"
      # The code generators must not be newer than the libraries that applications use. See pom.xml.
      - dependency-name: "com.google.protobuf:protoc"
      - dependency-name: "io.grpc:protoc-gen-grpc-java"

  - package-ecosystem: github-actions
    directories: [/, /.github/actions/setup]
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ["*"]

  - package-ecosystem: pip
    directory: /integrations/python
    schedule:
      interval: weekly
    # The client is a library, so its lower bounds stay as they are.
    versioning-strategy: increase-if-necessary

  - package-ecosystem: npm
    directory: /chaos-tests/src/test/console
    schedule:
      interval: monthly
    groups:
      console-tests:
        patterns: ["*"]
