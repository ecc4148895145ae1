# Runs the default and integration test tiers; see docs/development/testing.md.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    # The runner image includes Maven.
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false

      - uses: ./.github/actions/setup

      # The integration tier needs root for namespaces, packet filters and loop devices. Ubuntu has no package of
      # Chromium's headless shell, so the tests use the runner's browser.
      - name: Build and test
        run: >-
          sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" CHROMIUM=/usr/bin/chromium MAVEN_ARGS=--batch-mode
          "DEBIAN_MIRROR=${{ vars.DEBIAN_MIRROR }}" .ci/run

      - name: Upload the time of each test class
        if: always()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: test-times
          path: target/test-times.tsv

      - name: Make the test output readable
        if: failure()
        run: sudo chown -R "$(id -u):$(id -g)" .

      - name: Upload test reports and node logs
        if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: test-output
          retention-days: 7
          path: |
            **/target/surefire-reports/
            **/target/failsafe-reports/
            chaos-tests/target/chaos/**/*.log
            chaos-tests/target/chaos/**/report.txt
