name: Set up
description: Installs JDK 17, JDK 25 and micromamba. The runner must already have Maven.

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
