name: Set up
description: Python, and micromamba, with which make installs other programs.
runs:
  using: composite
  steps:
    - uses: actions/setup-python@v6
      with:
        python-version-file: .python-version
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
