name: CI
on:
  push:
  pull_request:
permissions:
  contents: read
jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # .ci/run installs Debian's packages as root. Tests create network namespaces, keep database
    # servers in /dev/shm, and need a first process that reaps the processes they orphan.
    container:
      image: node:26-bookworm
      options: --privileged --shm-size=4g --init
    steps:
      - uses: actions/checkout@v6
        # Tests of upgrades build the previous release from the history.
        with: { fetch-depth: 0 }
      # The checkout belongs to the runner's user, and git refuses it to root otherwise.
      - run: git config --system safe.directory '*'
      - run: .ci/run
  platforms:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest, ubuntu-24.04-arm]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: npm ci
      - run: npm run soak -- platforms --on host
      # The hashes of these seeds were recorded on Linux.
      - run: npm test -- test/known-answers
      # That checks only the short runs. This program, which the soak has built, checks all.
      - run: node test/dist/known-answers/main.js
