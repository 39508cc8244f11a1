name: Nightly
on:
  schedule:
    - cron: "23 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  verify:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: actions/cache@v6
        with:
          path: ~/.cache/dra-scheduler
          key: verify-${{ hashFiles('tests/**/go.sum', 'tests/**/*.go') }}
      # Ubuntu's AppArmor forbids the user namespaces in which some suites run.
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      # All but e2e, which needs root.
      - run: >-
          make verify ONLY="full brute-force docs nvidia workloads machines oracle guarantee guarantee-real histories upstream smoke
          fuzz soak neighbours guests models services day-two chores bad-hardware partners"
        # A job has six hours, and the logs are still to be saved.
        timeout-minutes: 340
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: verify
          path: build/verify
