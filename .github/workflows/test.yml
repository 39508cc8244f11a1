name: Test
on:
  pull_request:
  # Pull requests can use the cache of main, but not each other's.
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true
jobs:
  make:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        target: [lint, lint-workflows, test, test-all]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: actions/cache@v6
        with:
          path: ~/.cache/dra-scheduler
          key: ${{ matrix.target }}-${{ hashFiles('tests/**/go.sum', 'tests/**/*.go') }}
      - if: matrix.target == 'test-all'
        run: sudo apt-get update -qq && sudo apt-get install -qq --no-install-recommends prometheus
      - run: make ${{ matrix.target }}
        env:
          # Without a browser or Prometheus, their tests fail instead of being skipped.
          DRA_NEED_CHROMIUM: "1"
          DRA_NEED_PROMETHEUS: "1"
