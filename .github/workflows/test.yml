name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
        node: ['20.19', '24']
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: npm ci
      - name: Install the package and run brokers
        run: npm run suite -- systems npm pnpm yarn-classic yarn
        shell: bash
      - name: Checks and tests
        if: runner.os == 'Linux'
        run: npm run check && npm test
      - name: Tests that need no Linux tools
        if: runner.os != 'Linux'
        run: npm test -- --pure
        shell: bash
