# The checks that need nothing but this repository. docs/testing.md describes the others.
name: Test

on:
  push:
    branches: ["**"]
  pull_request:
  workflow_call:

permissions:
  contents: read

env:
  RUSTUP_TOOLCHAIN: "1.100"
  CARGO_INCREMENTAL: "0"

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - uses: Swatinem/rust-cache@v2
      - run: make test test-slow
      # Two of these tests read ../shared, which the runner lacks. With the variable CI, they would fail.
      - run: env -u CI make test-schemas
      - run: make demo

  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile default
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          # Test peers need a later patch release than the runner may have.
          check-latest: true
          cache: false
      - uses: mamba-org/setup-micromamba@v3
      - uses: Swatinem/rust-cache@v2
      - run: make lint

  api-server:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          # Test peers need a later patch release than the runner may have.
          check-latest: true
          cache: false
      - uses: mamba-org/setup-micromamba@v3
      - uses: Swatinem/rust-cache@v2
      - name: Cache the API server, etcd, Helm and the other test peers
        uses: actions/cache@v6
        with:
          path: ~/.cache/netenf/peers
          key: peers-${{ runner.os }}-${{ hashFiles('tests/peers/**') }}
          restore-keys: peers-${{ runner.os }}-
      # The tests of the chart start its containers in user namespaces, which Ubuntu restricts.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      # One peer is unpacked from a Debian package.
      - run: sudo apt-get update
      # The runner has no ../shared. With the variable CI, the tests that read it would fail instead of being skipped.
      - run: env -u CI make test-cluster
