# Runs the chaos tier, the soak and recall tests, the fuzzers and the package tests.
# .ci/nightly runs the same jobs locally; see docs/development/testing.md.
#
# Three jobs need a self-hosted x64 runner with Maven, Node.js and passwordless sudo:
# - storage and nemesis limit disk bandwidth, memory and CPU time with cgroup v1, and GitHub's runners have only cgroup v2.
# - packages builds its containers from the Debian 12 mirror of its host, and GitHub's runners use Ubuntu.
name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

jobs:
  nightly:
    name: ${{ matrix.job }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { job: consensus, runner: ubuntu-24.04 }
          - { job: primary, runner: ubuntu-24.04 }
          - { job: storage, runner: [self-hosted, linux, x64, cgroup-v1] }
          - { job: nemesis, runner: [self-hosted, linux, x64, cgroup-v1] }
          - { job: explorer, runner: ubuntu-24.04 }
          - { job: etcd, runner: ubuntu-24.04 }
          - { job: workarounds, runner: ubuntu-24.04 }
          - { job: soak, runner: ubuntu-24.04 }
          - { job: recall, runner: ubuntu-24.04 }
          - { job: sequences, runner: ubuntu-24.04 }
          # The fuzzers' output is not published, because it quotes inputs that may exploit a bug in a library.
          - { job: fuzz, runner: ubuntu-24.04, output: /dev/null }
          - { job: packages, runner: [self-hosted, linux, x64, debian-12] }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false

      - uses: ./.github/actions/setup

      - name: Run the job
        run: >-
          sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" CHROMIUM=/usr/bin/chromium
          "GITHUB_STEP_SUMMARY=$GITHUB_STEP_SUMMARY" "DEBIAN_MIRROR=${{ vars.DEBIAN_MIRROR }}"
          .ci/nightly ${{ matrix.job }} >${{ matrix.output || '&1' }}

      # Otherwise, the next checkout on a self-hosted runner could not delete the files.
      - name: Return the files to the runner's user
        if: always()
        run: sudo chown -R "$(id -u):$(id -g)" .

      - name: Upload the logs and test reports
        if: always()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: nightly-${{ matrix.job }}
          retention-days: 14
          path: |
            target/nightly/
            !target/nightly/fuzz.log
            chaos-tests/target/failsafe-reports/
            chaos-tests/target/chaos/**/*.log
            chaos-tests/target/chaos/**/report.txt
            deploy/release/target/tests/*/*.log
