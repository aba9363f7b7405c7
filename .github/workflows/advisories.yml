name: Advisories

on:
  schedule:
    - cron: "17 5 * * *"
  workflow_dispatch:
  workflow_call:

permissions: {}

jobs:
  check:
    name: cargo deny
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false

      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none

      - name: Install cargo-deny
        run: |
          micromamba create --quiet --yes --prefix "$RUNNER_TEMP/conda" --channel conda-forge cargo-deny=0.19.0
          echo "$RUNNER_TEMP/conda/bin" >> "$GITHUB_PATH"

      - run: cargo deny --locked check advisories
