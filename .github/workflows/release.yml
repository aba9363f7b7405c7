# Publishes a tag: the files of deploy/release, the image, the chart and the manual's site.
# Only the jobs `publish` and `site` may write. They run nothing from the repository or its dependencies.
name: Release

on:
  push:
    tags: ["v[0-9]*"]
  # A manual run builds and tests everything, and publishes nothing.
  workflow_dispatch:

permissions: {}

concurrency:
  group: release-${{ github.ref }}

defaults:
  run:
    shell: bash

jobs:
  ci:
    name: CI
    uses: ./.github/workflows/ci.yml
    permissions:
      contents: read

  advisories:
    name: Advisories
    uses: ./.github/workflows/advisories.yml
    permissions:
      contents: read

  names:
    name: Names
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      image: ${{ steps.names.outputs.image }}
      version: ${{ steps.names.outputs.version }}
    steps:
      # The name of an image must be in lower case. deploy/release compares the tag with Cargo.toml.
      - id: names
        name: Derive the image and the version
        run: |
          echo "image=ghcr.io/${GITHUB_REPOSITORY,,}" >> "$GITHUB_OUTPUT"
          echo "version=${TAG#v}" >> "$GITHUB_OUTPUT"
        env:
          TAG: ${{ github.event_name == 'push' && github.ref_name || 'dry-run' }}

  files:
    name: Files for ${{ matrix.architecture }}
    needs: names
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04, platform-only: false }
          - { architecture: arm64, runner: ubuntu-24.04-arm, platform-only: true }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 240
    permissions:
      contents: read
    container: rust:1.95-bookworm
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false

      - uses: ./.github/actions/debian-tools

      - name: Install the packages for Python
        run: |
          python3 -m venv target/python
          target/python/bin/pip install --quiet --requirement deploy/requirements.txt --requirement deploy/requirements-build.txt
          echo "$PWD/target/python/bin" >> "$GITHUB_PATH"

      - name: Install Helm and mdBook
        if: ${{ !matrix.platform-only }}
        run: |
          micromamba create --quiet --yes --prefix "$PWD/target/conda" --channel conda-forge kubernetes-helm=4.2.0 mdbook=0.5.2
          echo "$PWD/target/conda/bin" >> "$GITHUB_PATH"

      - uses: actions/setup-go@4a3601121dd01d1626a1e23e37211e3254c1c06c # v6.4.0
        if: ${{ !matrix.platform-only }}
        with:
          go-version: "1.26"
          cache: false

      - name: Build the files
        run: deploy/release ${TAG:+--tag "$TAG"} --image "$IMAGE" ${PLATFORM_ONLY:+--platform-only}
        env:
          TAG: ${{ github.event_name == 'push' && github.ref_name || '' }}
          IMAGE: ${{ needs.names.outputs.image }}
          PLATFORM_ONLY: ${{ matrix.platform-only || '' }}

      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: files-${{ matrix.architecture }}
          path: target/artifacts
          if-no-files-found: error

  macos:
    name: Archive for Apple silicon
    runs-on: macos-15
    timeout-minutes: 240
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false

      - name: Install the tools
        run: |
          brew install bash coreutils gnu-sed gnu-tar
          for formula in coreutils gnu-sed gnu-tar; do
            echo "$(brew --prefix "$formula")/libexec/gnubin" >> "$GITHUB_PATH"
          done
          rustup toolchain install 1.95 --profile minimal --no-self-update
          rustup override set 1.95
          python3 -m venv target/python
          target/python/bin/pip install --quiet --requirement deploy/requirements.txt
          echo "$PWD/target/python/bin" >> "$GITHUB_PATH"

      - name: Build the files
        run: deploy/release ${TAG:+--tag "$TAG"} --platform-only
        env:
          TAG: ${{ github.event_name == 'push' && github.ref_name || '' }}

      - name: Run the demo with the released binary
        run: |
          tar --extract --file target/artifacts/quorate-*-macos-arm64.tar.gz --strip-components 1 --directory "$RUNNER_TEMP"
          timeout 300 "$RUNNER_TEMP/quorate" demo --exit

      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: files-macos
          path: target/artifacts
          if-no-files-found: error

  image:
    name: Image for ${{ matrix.architecture }}
    needs: [names, files]
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    permissions:
      contents: read
    env:
      ARCHITECTURE: ${{ matrix.architecture }}
      IMAGE: ${{ needs.names.outputs.image }}
      VERSION: ${{ needs.names.outputs.version }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false

      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: files-${{ matrix.architecture }}
          path: target/artifacts

      - name: Unpack the archive
        run: |
          mkdir "$RUNNER_TEMP/program"
          tar --extract --file target/artifacts/quorate-*-linux-*.tar.gz --strip-components 1 --directory "$RUNNER_TEMP/program"

      # CI tests only debug builds.
      - name: Run the demo with the released binary
        run: timeout 300 "$RUNNER_TEMP/program/quorate" demo --exit

      - name: Build the image
        run: |
          docker build --provenance=false --build-context "program=$RUNNER_TEMP/program" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --label "org.opencontainers.image.revision=$GITHUB_SHA" \
            --label "org.opencontainers.image.version=$VERSION" \
            --tag "$IMAGE:$VERSION-$ARCHITECTURE" .
          docker run --rm "$IMAGE:$VERSION-$ARCHITECTURE" --version
          docker save --output target/image.tar "$IMAGE:$VERSION-$ARCHITECTURE"

      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: image-${{ matrix.architecture }}
          path: target/image.tar
          if-no-files-found: error

  publish:
    name: Sign and publish
    needs: [ci, advisories, names, files, macos, image]
    if: ${{ github.event_name == 'push' }}
    outputs:
      is-latest: ${{ steps.order.outputs.is-latest }}
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write # the release and its files
      packages: write # the image and the chart
      id-token: write # the identity in the signatures
    env:
      IMAGE: ${{ needs.names.outputs.image }}
      VERSION: ${{ needs.names.outputs.version }}
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: "{files,image}-*"

      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2

      - name: Merge the files of all platforms
        run: |
          mkdir release
          mv files-*/quorate* release
          sort --key 2 files-*/SHA256SUMS > release/SHA256SUMS
          cd release
          sha256sum --check --strict SHA256SUMS

      - name: Sign the checksums
        run: cosign sign-blob --yes --bundle release/SHA256SUMS.sigstore.json release/SHA256SUMS

      - name: Log in to the registry
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
        env:
          TOKEN: ${{ github.token }}

      - name: Push and sign the image
        run: |
          for architecture in amd64 arm64; do
            docker load --input "image-$architecture/image.tar"
            docker push "$IMAGE:$VERSION-$architecture"
          done
          docker buildx imagetools create --tag "$IMAGE:$VERSION" "$IMAGE:$VERSION"-{amd64,arm64}
          digest=$(docker buildx imagetools inspect "$IMAGE:$VERSION" --format '{{json .Manifest}}' | jq -r .digest)
          cosign sign --yes --recursive "$IMAGE@$digest"

      - name: Push and sign the chart
        run: |
          helm push "release/quorate-$VERSION.tgz" "oci://$IMAGE/charts" 2>&1 | tee push.log
          digest=$(sed -n 's/^Digest: //p' push.log)
          cosign sign --yes "$IMAGE/charts/quorate@$digest"

      # A pre-release, or a patch of an older release, must replace neither the manual nor the image `latest`.
      - id: order
        name: Compare the version with the published ones
        run: |
          gh release list --repo "$GITHUB_REPOSITORY" --exclude-drafts --exclude-pre-releases --limit 1000 \
            --json tagName --jq '.[].tagName' > tags
          highest=$(sort --version-sort tags - <<< "$GITHUB_REF_NAME" | tail -n 1)
          is_latest=false
          if [[ $highest == "$GITHUB_REF_NAME" && $highest != *-* ]]; then is_latest=true; fi
          echo "is-latest=$is_latest" >> "$GITHUB_OUTPUT"
        env:
          GH_TOKEN: ${{ github.token }}

      - name: Tag the image as the latest
        if: ${{ steps.order.outputs.is-latest == 'true' }}
        run: docker buildx imagetools create --tag "$IMAGE:latest" "$IMAGE:$VERSION"

      - name: Create the release
        run: |
          changelog=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md
          notes="Read the [changelog]($changelog) before you upgrade. The image is \`$IMAGE:$VERSION\`."
          gh release create "$GITHUB_REF_NAME" release/* --repo "$GITHUB_REPOSITORY" --verify-tag \
            --title "Quorate $VERSION" --notes "$notes" --prerelease="$PRERELEASE" --latest="$IS_LATEST"
        env:
          IS_LATEST: ${{ steps.order.outputs.is-latest }}
          GH_TOKEN: ${{ github.token }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}

  site:
    name: Publish the manual
    needs: publish
    if: ${{ needs.publish.outputs.is-latest == 'true' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write # the site
      id-token: write # proves to Pages where the site comes from
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: files-amd64

      - name: Unpack the site
        run: |
          mkdir site
          tar --extract --file quorate-*-manual.tar.gz --strip-components 1 --directory site

      - uses: actions/upload-pages-artifact@fc324d3547104276b827a68afc52ff2a11cc49c9 # v5.0.0
        with:
          path: site

      - id: deployment
        uses: actions/deploy-pages@cd2ce8fcbc39b97be8ca5fce6e763baed58fa128 # v5.0.0
