# Runs .ci/run. For a tag such as v1.2.3, it then publishes the images, the packages and their checksums
# (docs/operate/publish-images.md).
name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tools come from Debian 12. The tests start Docker engines and systemd, and create network namespaces.
    container:
      image: node:20-bookworm
      options: --privileged --cgroupns=host --init
    steps:
      - uses: actions/checkout@v5
        with:
          # The tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - name: Reject a tag that differs from the version in package.json
        if: github.ref_type == 'tag'
        run: |
          expected=v$(node -p 'require("./package.json").version')
          if [ "$GITHUB_REF_NAME" != "$expected" ]; then
            echo "::error::the tag is $GITHUB_REF_NAME, but package.json needs $expected; correct one of them, and push the tag again"
            exit 1
          fi
      - name: Install what npm run tools expects
        run: |
          git config --system --add safe.directory '*'
          apt-get update
          apt-get install -y --no-install-recommends python3-pip
          npm install -g npm@11
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/run

  # This job runs the code of dependencies, so it has no permission to publish.
  packages:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      - name: Build the packages and their checksums
        run: |
          npm ci
          npm run package
          npm pack --pack-destination packages
          cd packages
          sha256sum disco* >SHA256SUMS
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: packages/
          if-no-files-found: error

  # The images wait for the packages, so that a release whose packages fail does not move `latest`.
  images:
    needs: packages
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: docker/setup-qemu-action@v4
        with:
          platforms: arm64
      - name: Log in to the registry
        env:
          TOKEN: ${{ github.token }}
        run: docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
      - name: Publish the images
        run: |
          npm run publish:images -- "ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"

  release:
    needs: images
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
          path: packages
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          options=(--verify-tag --title "disco ${GITHUB_REF_NAME#v}")
          if [[ $GITHUB_REF_NAME == *-* ]]; then options+=(--prerelease); fi
          gh release create "$GITHUB_REF_NAME" packages/* "${options[@]}" \
            --notes "[CHANGELOG.md]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md) lists the changes."
