# The hooks call make, so they use the same versions of the tools as CI.
default_install_hook_types: [pre-commit, pre-push]
default_stages: [pre-commit]
repos:
  - repo: local
    hooks:
      - id: fmt
        name: make fmt
        entry: make fmt
        language: system
        pass_filenames: false
        types_or: [python, markdown, toml]
      - id: lint-workflows
        name: make lint-workflows
        entry: make lint-workflows
        language: system
        pass_filenames: false
        files: ^\.github/
      - id: lint
        name: make lint
        entry: make lint
        language: system
        pass_filenames: false
        stages: [pre-push]
