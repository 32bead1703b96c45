# Every change runs the tests of .ci/run, with the slow ones divided among four jobs. Once a week, or
# on request, two other jobs try new seeds and check that the tests notice every mutant.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 3 * * 0'
  workflow_dispatch:
    inputs:
      minutes:
        description: How many minutes to spend on new seeds (at most 300)
        type: number
        default: 60

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  run:
    name: ${{ matrix.suite }}
    strategy:
      fail-fast: false
      matrix:
        suite: >-
          ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request')
          && '["quick", "1/4", "2/4", "3/4", "4/4"]' || '["seeds", "mutants"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.suite == 'seeds' && 330 || 90 }}
    # The tests unpack servers and a browser by their Debian package names, so they run in Debian.
    # They also create user and network namespaces and mount file systems, which needs a privileged
    # container. The init process reaps the nodes that they kill.
    container:
      # Debian 12 is the oldest system that we support, and the one whose package names the tests know.
      image: node:26-bookworm
      options: --privileged --init
    env:
      SCHEDD_SERVERS: required
    steps:
      - uses: actions/checkout@v5
        with:
          # Upgrade tests unpack earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - name: Let root use the runner's checkout
        run: git config --system --add safe.directory '*'
      - name: Install the tools that the tests do not fetch
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends iproute2 python3-venv systemd
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - if: matrix.suite == 'quick'
        run: npm test
      - if: contains(matrix.suite, '/')
        run: npm run test:slow -- --slice ${{ matrix.suite }}
      - if: matrix.suite == 'seeds'
        run: npm run find-bugs -- new-seeds --minutes "$MINUTES"
        env:
          MINUTES: ${{ inputs.minutes || 60 }}
      - if: matrix.suite == 'mutants'
        run: npm run find-bugs -- mutants
      - name: Keep the logs of the failed tests' nodes
        if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ strategy.job-index }}
          path: .schedd/test-logs/
          include-hidden-files: true
          if-no-files-found: ignore
