name: CI

on:
  push:
    branches: [main]
  pull_request:
  # Advisories appear without a change of ours.
  schedule:
    - cron: "17 4 * * 1"

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    name: ${{ matrix.part }}
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        part: [static, packages, clusters, drills, pods, quick, services-1, services-2, services-3]
        include:
          - part: advisories
            command: npm ci && npm run long -- advisories
    # The tests install Debian's packages as root, and start network namespaces and a kubelet.
    container:
      image: node:26.15.1-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tests build the previous release from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      # The builds of actions/setup-python are for Ubuntu, and need a newer C library than this image has.
      - name: Install Python
        run: |
          micromamba create -y -q -p /opt/python -c conda-forge python=3.15 pip
          ln -s /opt/python/bin/python3 /opt/python/bin/pip /usr/local/bin/
      - name: Let root use the checkout
        run: git config --system --add safe.directory '*'
      - run: ${{ matrix.command || format('.ci/run {0}', matrix.part) }}

  archives:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container:
      image: node:26.15.1-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Let root use the checkout
        run: git config --system --add safe.directory '*'
      - run: npm ci && npm run package -- macos windows arm64
      - uses: actions/upload-artifact@v4
        with:
          name: archives
          path: |
            dist/*-macos-*.tar.gz
            dist/*.zip
            dist/*.tgz
      - run: npm run long -- arm64
      - run: npm run long -- laptops

  laptops:
    name: ${{ matrix.system }}
    needs: archives
    runs-on: ${{ matrix.system }}
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        system: [macos-latest, macos-15-intel, windows-latest]
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26.15.1
      - uses: actions/download-artifact@v5
        with:
          name: archives
          path: dist
      - run: npm ci
      # npm run long needs /bin/sh.
      - name: First steps and On your laptop
        run: node --conditions=source test/long/laptops/main.ts here
      - name: The npm package
        run: npm install --global ./dist/strongroom-[0-9]*.tgz && strongroom version
      - run: npm test
      - name: npm start serves the console
        run: |
          npm start &
          curl --fail --silent --show-error --retry 60 --retry-delay 5 --retry-all-errors http://127.0.0.1:8200/ui/
