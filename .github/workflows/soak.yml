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
    # Node runs the TypeScript of the table without an installation or a build.
    container: node:26-bookworm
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
      image: node:26-bookworm
      options: --privileged --shm-size=4g --init
    steps:
      - uses: actions/checkout@v6
        with: { fetch-depth: 0 }
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: git config --system safe.directory '*'
      - run: .ci/setup
      - if: matrix.campaign == 'platforms'
        run: apt-get install -y --no-install-recommends wine wine64 binutils qemu-user mmdebstrap
      - if: matrix.campaign == 'smoke'
        run: apt-get install -y --no-install-recommends firefox-esr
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
