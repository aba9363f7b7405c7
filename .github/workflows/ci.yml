name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions: {}

# A new commit ends the run of its pull request. Every other run completes.
concurrency:
  group: ci-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true

jobs:
  run:
    name: .ci/run
    runs-on: ubuntu-24.04
    # On two cores, it takes about three hours.
    timeout-minutes: 360
    permissions:
      contents: read
    container:
      image: rust:1.95-bookworm
      # The tests mount file systems and create network namespaces. --init reaps the processes that they orphan.
      options: --privileged --init --shm-size 1g
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false

      - uses: ./.github/actions/debian-tools

      - uses: actions/setup-go@4a3601121dd01d1626a1e23e37211e3254c1c06c # v6.4.0
        with:
          go-version: "1.26"
          cache: false

      - run: .ci/run --all
        env:
          DEBIAN_FRONTEND: noninteractive

  minimum-rust:
    name: Minimum Rust version
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false

      - name: Install the version that Cargo.toml names
        run: |
          version=$(sed -n 's/^rust-version = "\(.*\)"$/\1/p' Cargo.toml)
          rustup toolchain install "$version" --profile minimal --no-self-update
          rustup override set "$version"

      - run: cargo check --locked --workspace --all-targets

      - run: cargo run --locked --features testing -- demo --exit

  demo:
    name: Demo on ${{ matrix.runner }}
    strategy:
      fail-fast: false
      matrix:
        runner: [macos-15, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false

      - run: cargo run --locked --features testing -- demo --exit --scripts

  compose:
    name: Docker Compose
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false

      - run: docker compose up --build --wait --wait-timeout 300

      - name: Send a request through the balancer
        run: curl --fail-with-body --max-time 30 http://localhost:8080/am/oauth2/.well-known/openid-configuration

      - name: Sign in with the generated password
        run: |
          docker compose logs | sed -n "s/.*amAdmin's password is \([^ ]*\).*/\1/p" |
            docker compose exec -T node1 quorate token --user amAdmin --password-file - > /dev/null

      - if: ${{ failure() }}
        run: docker compose logs
