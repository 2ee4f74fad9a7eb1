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
      image: node:24-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Let root use the checkout
        run: git config --system --add safe.directory '*'
      - run: ${{ matrix.command || format('.ci/run {0}', matrix.part) }}
