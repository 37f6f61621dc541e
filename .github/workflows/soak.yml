name: Soak
on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-latest
    # Node 24 runs the TypeScript of the table without an installation or a build.
    container: node:24-bookworm
    outputs:
      campaigns: ${{ steps.list.outputs.campaigns }}
    steps:
      - uses: actions/checkout@v6
      - id: list
        run: |
          campaigns="$(node test/soak/main.ts --list)"
          echo "campaigns=$campaigns" >>"$GITHUB_OUTPUT"
  campaign:
    needs: list
    name: ${{ matrix.campaign }}
    strategy:
      fail-fast: false
      matrix:
        campaign: ${{ fromJSON(needs.list.outputs.campaigns) }}
    runs-on: ubuntu-latest
    timeout-minutes: 360
    # ci.yml explains the container and the first steps.
    container:
      image: node:20.20-bookworm
      options: --privileged --shm-size=4g --init
    steps:
      - uses: actions/checkout@v6
        with: { fetch-depth: 0 }
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: git config --system safe.directory '*'
      - run: npm install --global npm@11
      - run: .ci/setup
      # The newest test tools do not run on Node 20.
      - if: matrix.campaign == 'newest'
        run: echo "$HOME/.cache/seedraft/node24/bin" >>"$GITHUB_PATH"
      - if: matrix.campaign == 'platforms'
        run: apt-get install -y --no-install-recommends wine wine64 binutils qemu-user mmdebstrap
      - if: matrix.campaign == 'faulty-store'
        run: |
          micromamba create --yes --prefix /opt/seaweedfs --override-channels --channel conda-forge seaweedfs
          echo /opt/seaweedfs/bin >>"$GITHUB_PATH"
      - run: npm run soak -- ${{ matrix.campaign }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.campaign }}
          path: runs
          if-no-files-found: ignore
