# A tag builds and checks the files of its release, and keeps them as an artifact of the run. Nothing
# is uploaded to a registry. A weekly run shows early if a release could not be built.
name: Release

on:
  push:
    tags: ['v*']
  schedule:
    - cron: '47 3 * * 0'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    # The image takes its system files, and the other packages their spare libatomic, from the Debian
    # on which they are built. That is the oldest that we support, so that the library loads on all.
    container: node:26-bookworm
    env:
      SCHEDD_PUBLIC_URL: ${{ github.server_url }}/${{ github.repository }}
      TAG: ${{ github.ref_type == 'tag' && github.ref_name || '' }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Let root use the runner's checkout
        run: git config --system --add safe.directory '*'
      - name: Install the tools that the release does not fetch
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends binutils-aarch64-linux-gnu umoci
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Install the Python that imports the client for its reference
        run: |
          micromamba create --yes --quiet --prefix /opt/python --override-channels -c conda-forge "python=$(cat .python-version)" pip
          echo /opt/python/bin >>"$GITHUB_PATH"
      - run: npm run release -- ${TAG:+--tag "$TAG"}
      - name: Run the packages with the Node from its own archive
        run: npm test -- packages/package.cluster
        env:
          RELEASE_PACKAGES: dist/packages
      - name: Read and search the site in a browser
        run: node test-cluster/interfaces/manual/site-main.ts
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: dist/packages/
          if-no-files-found: error
