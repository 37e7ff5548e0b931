# Runs the suites of .ci/run as parallel jobs. For a tag such as v1.2.3, it also runs the release suite, and then
# publishes the images, the packages and their checksums (docs/internals/releases.md), and the manual's site.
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
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(github.ref_type == 'tag' && '["quick", "check", "programs", "containers", "release"]' || '["quick", "check", "programs", "containers"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.suite == 'release' && 180 || 90 }}
    # The tools come from Debian 12. The tests start Docker engines and systemd, and create network namespaces.
    container:
      image: node:20-bookworm
      options: --privileged --cgroupns=host --init
    env:
      NEEDS_TOOLS: ${{ matrix.suite != 'quick' && matrix.suite != 'check' }}
      EXTRA_TOOLS: ${{ matrix.suite == 'release' && 'release' || '' }}
      # The tools use this state of Debian's archive once Debian no longer has HAProxy 3.2 or 3.4.
      DISCO_DEBIAN_SNAPSHOT: https://snapshot.debian.org/archive/debian/20270101T000000Z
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
          apt-get install -y --no-install-recommends python3-pip zstd
          npm install -g npm@11
      - name: Install Maven and a JDK
        if: matrix.suite == 'release'
        run: apt-get install -y --no-install-recommends maven default-jdk-headless
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - id: tools
        if: env.NEEDS_TOOLS == 'true'
        uses: actions/cache/restore@v5
        with:
          path: ~/.cache/disco-tools
          key: tools-${{ hashFiles('scripts/test-tools.sh', 'scripts/docker-roots.sh', 'scripts/package/shipped-node.mjs', 'test/examples/prometheus-discovery/main.go') }}
      - name: Install the tools, and delete Go's caches, which would fill the disk
        if: env.NEEDS_TOOLS == 'true'
        run: |
          npm ci
          npm run tools -- "$EXTRA_TOOLS"
          rm -rf ~/.cache/disco-tools/{go,gopath} ~/.cache/go-build ~/go
      # The tools are saved before the tests, so that a failed test does not cause another build.
      - if: matrix.suite == 'programs' && steps.tools.outputs.cache-hit != 'true'
        uses: actions/cache/save@v5
        with:
          path: ~/.cache/disco-tools
          key: ${{ steps.tools.outputs.cache-primary-key }}
      - run: .ci/run ${{ matrix.suite }}

  # Runs the README's two commands. No job waits for this one, so it does not block a release.
  macos:
    runs-on: macos-15
    timeout-minutes: 20
    continue-on-error: true
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      - run: npm ci
      - name: npm start serves the web UI
        run: |
          set -m
          npm start </dev/null &
          trap 'kill %1' EXIT
          curl --fail --silent --show-error --retry 120 --retry-delay 1 --retry-all-errors --output /dev/null http://127.0.0.1:8500/ui/
      # With CI set, the tests that need Linux would count as failures instead of being skipped.
      - run: env -u CI npm test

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
      - name: Compare the Node that we ship with Node's own archives
        run: node scripts/package/compare-node.mjs https://nodejs.org/dist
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

  # The images wait for the packages, so that nothing is published if the packages fail.
  push-images:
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
      - name: Push the images under their version
        run: |
          npm run publish:images -- --step=push "ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"

  # Each CPU has its own runner, because emulated programs are too slow for the timeouts of the health checks.
  start-images:
    needs: push-images
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    permissions:
      contents: read
      packages: read
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Log in to the registry
        env:
          TOKEN: ${{ github.token }}
        run: docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
      - name: Start each image, and wait until it works
        run: npm run publish:images -- --step=start "ghcr.io/${GITHUB_REPOSITORY_OWNER,,}"

  move-tags:
    needs: start-images
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Log in to the registry
        env:
          TOKEN: ${{ github.token }}
        run: docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
      - name: Move latest and the tag of the minor version
        run: npm run publish:images -- --step=move "ghcr.io/${GITHUB_REPOSITORY_OWNER,,}"

  release:
    needs: move-tags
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

  # This job runs the code of dependencies, so it has no permission to publish. A prerelease does not replace the site.
  site:
    if: github.ref_type == 'tag' && !contains(github.ref_name, '-')
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      - id: pages
        uses: actions/configure-pages@v6
      - name: Build the manual's site
        env:
          BASE_PATH: ${{ steps.pages.outputs.base_path }}
        run: npm run site -- --base "$BASE_PATH/"
      - uses: actions/upload-pages-artifact@v5
        with:
          path: site/dist

  # The site waits for the release, so that it never describes a version that cannot be installed.
  publish-site:
    needs: [site, release]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
