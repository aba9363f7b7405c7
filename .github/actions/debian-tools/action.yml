name: Debian tools
description: Adds what .ci/run and deploy/release expect of a machine to the Debian image of Rust.

runs:
  using: composite
  steps:
    - name: Install Debian's packages and Rust's components
      shell: bash
      run: |
        apt-get update -qq
        DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends jq maven openjdk-17-jdk-headless procps python3-venv
        rustup component add clippy rustfmt

    # The checkout belongs to the runner's user, and the container runs as root.
    - name: Let Git read the checkout
      shell: bash
      run: git config --system --add safe.directory "$GITHUB_WORKSPACE"

    # The oldest line that the packages of sdk/ support.
    - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
      with:
        node-version: "20"
        package-manager-cache: false

    - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      with:
        init-shell: none
