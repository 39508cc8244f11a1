# Python's packages are left to workflows/dependencies.yml, since only `make lock` writes requirements.lock.
version: 2
updates:
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/setup]
    schedule:
      interval: monthly
