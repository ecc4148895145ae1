name: Set up
description: Installs JDK 17, JDK 25, micromamba, Maven 3.10 and Node.js 26. The runner must already have some version of Maven.

runs:
  using: composite
  steps:
    # The last version becomes JAVA_HOME.
    - uses: actions/setup-java@dded0888837ed1f317902acf8a20df0ad188d165 # v5.0.0
      with:
        distribution: temurin
        java-version: |
          17
          25

    - name: Link the JDKs where the scripts and Maven look for them
      shell: bash
      run: |
        sudo mkdir -p /usr/lib/jvm
        sudo ln -sfn "$JAVA_HOME_17_X64" /usr/lib/jvm/ci-17
        sudo ln -sfn "$JAVA_HOME_25_X64" /usr/lib/jvm/ci-25

    # The install-tools scripts use micromamba.
    - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3
      with:
        micromamba-version: 2.3.2-0
        init-shell: none

    - name: Install Maven and Node.js
      shell: bash
      working-directory: ${{ runner.temp }}
      run: |
        mvn --quiet org.apache.maven.plugins:maven-dependency-plugin:3.11.0:unpack \
          -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory=.
        micromamba create --quiet --yes --prefix "$PWD/node" --channel conda-forge nodejs=26.10.0
        printf '%s\n' "$PWD/apache-maven-3.10.3/bin" "$PWD/node/bin" >>"$GITHUB_PATH"
