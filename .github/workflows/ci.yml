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
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    # The lab uses Debian's packages, network namespaces, io_uring and ::1, and needs an init that reaps orphans.
    container:
      image: debian:12
      options: --privileged --init --sysctl net.ipv6.conf.all.disable_ipv6=0 --ulimit nofile=65536 --shm-size 1g
    env:
      LANG: C.UTF-8
    steps:
      # Without git, the checkout is an archive that lacks the earlier releases.
      - name: Install git
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-reports
          path: "*/target/surefire-reports"

  arm64:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - run: source .ci/download && provide_maven && mvn -B -ntp verify
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-reports-arm64
          path: "*/target/surefire-reports"
