# One environment in .venv, installed from requirements.lock whenever that or pyproject.toml changes.
# Some libraries have no wheels for a Python that is newer than that of .python-version.
PINNED := $(shell cat .python-version)
PYTHON ?= $(shell python$(PINNED) -c "" 2>/dev/null && echo python$(PINNED) || echo python3)
is_pinned = $(1) -V 2>/dev/null | grep -qF " $(PINNED)."
VENV ?= .venv
# Benchmarks run on the image's Python, whichever the tests have.
BENCH_VENV ?= .venv-bench
DIST ?= dist
BIN := $(VENV)/bin
PY := $(BIN)/python
SYNCED := $(VENV)/.synced
# The demo installs only its part of the lock file, unless the whole is there already.
DEMO_SYNCED := $(VENV)/.synced-for-demo

TOOLS := PYTHONPATH=$(CURDIR)/tests/support:$(CURDIR)/tests/tools
# What ruff reads. A scratch file beside these is its owner's business.
OURS := scheduling binder operator tests docs manifests README.md CONTRIBUTING.md CHANGELOG.md pyproject.toml
SAMPLE := $(if $(FULL),,--sample)
# Control planes side by side: two more than there are cores, because their tests mostly wait.
SERVERS ?= $(shell expr $$(getconf _NPROCESSORS_ONLN) + 2)
TEST = $(TOOLS) exec $(PY) -m dra_test --servers $(SERVERS) $(SAMPLE)
# Tests start the operator hundreds of times. Without cached bytecode, each start compiles all of it.
unexport PYTHONDONTWRITEBYTECODE

.DEFAULT_GOAL := help
.PHONY: help sync lock demo announce-build test test-all test-rest test-unit test-server verify verify-table coverage test-workloads test-machines test-nvidia e2e node lint fmt docs example screenshot bench brute-force guarantee histories soak fuzz oracle upstream-tests answers manifests release run control-plane clean

help: ## list what can be made
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "  make %-15s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

sync: $(SYNCED) ## install .venv from the lock file

$(SYNCED): PINS = $(PY) -m pip install --disable-pip-version-check --require-hashes -r requirements.lock
$(DEMO_SYNCED): PINS = $(TOOLS) $(PY) -m dra_demo.environment
$(SYNCED) $(DEMO_SYNCED): requirements.lock pyproject.toml .python-version scheduling/dra_scheduling/__init__.py
	@test "$(origin PYTHON)" = file || $(call is_pinned,$(PYTHON)) || { echo "Python $(PINNED) is needed, which PYTHON=$(PYTHON) is not" >&2; exit 1; }
	@echo "environment: installing $(VENV) from requirements.lock (a minute or two the first time)"
	@if $(call is_pinned,$(PY)); then :; elif $(call is_pinned,$(PYTHON)); then $(PYTHON) -m venv --clear $(VENV); else \
		echo "environment: no Python $(PINNED) is on PATH, so taking that of conda-forge (or name one by PYTHON=...)" && \
		python=$$($(TOOLS) $(PYTHON) -m dra_tools python$(PINNED)) && "$$python" -m venv --clear $(VENV); fi
	@$(PY) -m pip --version >/dev/null 2>&1 || $(PY) -m ensurepip
	@rm -f $@
	@{ $(PINS) && \
		$(PY) -m pip install --disable-pip-version-check --quiet --no-deps --no-build-isolation --editable . && \
		touch $@; } | sed -e '/^Requirement already satisfied/d' -e '/^Ignoring /d'
	@test -e $@

lock: $(SYNCED) ## pin the newest versions that pyproject.toml allows
	$(call tool,uv) pip compile pyproject.toml --group dev --universal --python-version $(PINNED) --upgrade --quiet \
		--generate-hashes --no-emit-index-url --no-emit-find-links --no-header --no-annotate -o requirements.lock

demo: $(if $(filter real,$(NODE)),node,$(or $(wildcard $(SYNCED)),$(DEMO_SYNCED))) ## run the operator through a tour, then open the web view (for KEEP=1, EMPTY=1, JOBSET=1, KUEUE=1 and NODE=real, see the tutorial)
	@$(TOOLS) KEEP=$(KEEP) EMPTY=$(EMPTY) JOBSET=$(JOBSET) KUEUE=$(KUEUE) NODE=$(NODE) exec $(PY) -m dra_demo

# Before the environment is installed, which takes minutes itself. A Python that is too old for this is refused there.
announce-build:
	@$(TOOLS) $(firstword $(wildcard $(PY)) $(PYTHON)) -m dra_test.builds 2>/dev/null || true

test: sync ## run the quick tests of every package, a few on a real API server, without Go (with FULL=1, or tests chosen by PYTEST_ARGS, it is test-all)
	@$(TEST) $(if $(FULL),,--tier quick) $(PYTEST_ARGS)

test-all: announce-build sync ## run test-unit and test-server (FULL=1: also further seeds; PYTEST_ARGS="tests/binder -k undo")
	@$(TEST) $(PYTEST_ARGS)

test-rest: announce-build sync ## run what is left of test-all after make test, but for the tests that are marked long
	@$(TEST) --tier rest $(PYTEST_ARGS)

test-unit: sync ## run the tests that need neither an API server nor Go, on all cores
	@$(TEST) --half unit $(PYTEST_ARGS)

test-server: sync ## run the tests on the real API server and against Kubernetes' code, which are built once (SERVERS=4)
	@$(TEST) --half server $(PYTEST_ARGS)

verify: sync ## run all long suites, and go on where the last run stopped (LONG=1: larger campaigns; ONLY="oracle soak"; AGAIN=1 repeats them)
	@$(TOOLS) LONG=$(LONG) exec $(PY) -m dra_verify --only "$(ONLY)" $(if $(AGAIN),--again)

verify-table: sync ## print the results of make verify, and run nothing
	@$(TOOLS) LONG=$(LONG) $(PY) -m dra_verify --only "$(ONLY)" --table

coverage: sync ## measure branch coverage of the product under make test-all FULL=1, in all processes
	@$(TOOLS) $(PY) -m dra_coverage

test-workloads: control-plane ## run workloads under the real JobSet, LeaderWorkerSet, KubeRay and MPI controllers, and Kueue (Linux; ONLY="steady and lws")
	@$(TOOLS) $(PY) -m dra_workloads $(if $(ONLY),-k "$(ONLY)") $(PYTEST_ARGS)

test-machines: control-plane ## get new nodes from the real Karpenter and Cluster API (Linux; ONLY="karpenter and gang")
	@$(TOOLS) $(PY) -m dra_machines $(if $(ONLY),-k "$(ONLY)") $(PYTEST_ARGS)

test-nvidia: control-plane ## let NVIDIA's own DRA driver prepare the claims, without a GPU (Linux and gcc; ONLY=fractions)
	@$(TOOLS) $(PY) -m dra_nvidia $(if $(ONLY),-k "$(ONLY)") $(PYTEST_ARGS)

# Two clusters at a time: the ten minutes of churn run beside the rest. A real card serves one.
e2e: sync ## run pods on real nodes: kubelet, containerd, runc and DRA drivers (root on Linux; GPU=1: NVIDIA's cases on this machine's card)
	@$(TOOLS) $(PY) -m dra_nvidia.real_node
	@$(BIN)/pytest $(if $(filter 1,$(GPU)),tests/e2e/test_nvidia.py,tests/e2e -n 2 --dist worksteal) -v --timeout 1800 $(PYTEST_ARGS)

node: sync ## build the control plane, and kubelet, containerd, runc, drivers and kubectl for real nodes (once)
	@$(TOOLS) $(PY) -m dra_node

lint: sync ## check format, rules, types and import contracts
	$(BIN)/ruff format --check $(OURS)
	$(BIN)/ruff check $(OURS)
	$(BIN)/mypy
	$(BIN)/lint-imports

fmt: sync ## rewrite what ruff can mend
	$(BIN)/ruff format $(OURS)
	$(BIN)/ruff check --fix $(OURS)

docs: sync ## build the manual into build/site; a broken link is an error
	$(BIN)/mkdocs build --strict --site-dir build/site

example: sync ## play the cluster of dra ui --example anew, from tests/tools/dra_showcase
	@$(TOOLS) $(PY) -m dra_showcase

screenshot: sync ## make the README's picture of dra ui --example (needs Chromium)
	@$(TOOLS) $(PY) -m dra_showcase.screenshot

bench: ## measure binds, other speeds (ONLY=decisions,ui or all), instructions (ONLY=work), or everything on the benchmarks page (ONLY=page TRACES=folder)
	@python=$(or $(BENCH_PYTHON),$$($(TOOLS) $(PYTHON) -m dra_tools.image_python)) && \
		$(MAKE) -s $(if $(filter quality ui work,$(ONLY)),sync,control-plane) PYTHON="$$python" VENV=$(BENCH_VENV) >&2
	@$(TOOLS) $(BENCH_VENV)/bin/python -m dra_bench $(if $(ONLY),--only $(ONLY)) $(if $(TRACES),--traces "$(TRACES)") $(BENCH)

brute-force: sync ## compare victims, gangs and fair shares with exhaustive solvers, and play the largest scenario
	@DRA_VICTIM_WORLDS=2000 DRA_GANG_WORLDS=2000 DRA_TREES=5000 DRA_SCENARIOS=full $(BIN)/pytest -rP --timeout 1800 \
		tests/scheduling/victims tests/scheduling/gangs tests/scheduling/queues tests/scenarios/test_scenarios.py \
		-k "brute_force or rational_solver or S27" $(PYTEST_ARGS)

guarantee: sync ## judge WORLDS=5000 random small worlds by the promise of quotas, or 1000 with SIZE=real (FIRST, WORKERS; SEED=7 tells one, and YAML=file writes it)
	@$(TOOLS) $(PY) -m dra_guarantee $(if $(SIZE),--size $(SIZE)) $(if $(WORLDS),--worlds $(WORLDS)) $(if $(FIRST),--first $(FIRST)) \
		$(if $(WORKERS),--workers $(WORKERS)) $(if $(SEED),--seed $(SEED)) $(if $(YAML),--yaml $(YAML))

histories: sync ## play HISTORIES=1000 random histories and check them (FIRST, WORKERS; SEED=7 tells one; AGAINST=commit plays that scheduler)
	@$(TOOLS) $(PY) -m dra_histories --histories $(or $(HISTORIES),1000) $(if $(FIRST),--first $(FIRST)) \
		$(if $(WORKERS),--workers $(WORKERS)) $(if $(SEED),--seed $(SEED)) $(if $(AGAINST),--against $(AGAINST))

# atheris has wheels for few platforms, so it is not in the lock file.
fuzz: sync ## fuzz the parsers with atheris, for FUZZ_SECONDS=60 each (Linux; ONLY=cel,calls,quantity,version,table)
	@$(PY) -m pip install --disable-pip-version-check --quiet atheris==3.1.0
	@$(TOOLS) $(PY) -m dra_fuzz --seconds $(or $(FUZZ_SECONDS),60) $(if $(ONLY),--only $(ONLY))

soak: sync ## run the whole operator under random faults until Ctrl-C (MINUTES, HOURS, FIRST, WORKERS; SEED=7 tells one; PLANT=all)
	@$(TOOLS) exec $(PY) -m dra_soak $(if $(FIRST),--first $(FIRST)) $(if $(SEEDS),--seeds $(SEEDS)) \
		$(if $(MINUTES),--minutes $(MINUTES)) $(if $(HOURS),--hours $(HOURS)) $(if $(WORKERS),--workers $(WORKERS)) \
		$(if $(SEED),--seed $(SEED)) $(if $(TRACE),--trace '$(TRACE)') \
		$(if $(filter all,$(PLANT)),--find-planted,$(if $(PLANT),--plant $(PLANT)))

oracle: sync ## compare the allocator and the rules for pods with Kubernetes' own, on WORLDS=10000 random worlds each (SEED=0)
	@$(TOOLS) $(PY) -m dra_oracle --worlds $(or $(WORLDS),10000) --seed $(or $(SEED),0)
	@$(TOOLS) $(PY) -m dra_pod_oracle --worlds $(or $(WORLDS),10000) --seed $(or $(SEED),0)

upstream-tests: control-plane ## run Kubernetes' own integration tests against the operator (ONLY=quick, or names of tests)
	@$(TOOLS) $(PY) -m dra_upstream $(ONLY)

answers: sync ## compare what dra simulate and check answer with another commit (AGAINST=HEAD; FOLDERS of more manifests)
	@$(TOOLS) $(PY) -m dra_oracle.answers $(or $(AGAINST),HEAD) $(FOLDERS) --worlds $(or $(WORLDS),500)

manifests: sync ## write anew what is generated from the version, settings, metrics, alerts, CRDs and the chart
	@$(TOOLS) $(PY) -m dra_operating.pages
	@$(TOOLS) $(PY) -m dra_manifests

.PHONY: sbom check-tag publish propose-lock lint-workflows
tool = program=$$($(TOOLS) $(PY) -m dra_tools $(1)) && "$$program"
version = $(shell sed -n 's/^__version__ = "\(.*\)"/\1/p' scheduling/dra_scheduling/__init__.py)
# Registries take no capitals.
published = $(shell echo "$(REGISTRY)/$(GITHUB_REPOSITORY)" | tr A-Z a-z)

release: sync ## build wheel, source archive, chart, crds.yaml and install.yaml into dist/ (IMAGE=registry.example.com/dra-scheduler)
	$(PY) -m hatchling build --clean --directory $(DIST)
	rm -rf build/chart && mkdir -p build && cp -R manifests/chart build/chart
	$(if $(CHART_IMAGE),sed -e '/# No image is published/d' -e 's|^  repository: dra-scheduler$$|  repository: $(CHART_IMAGE)|' \
		manifests/chart/values.yaml >build/chart/values.yaml)
	$(call tool,helm) package build/chart --destination $(DIST)
	$(BIN)/dra install --offline --without kai --without karpenter $(if $(IMAGE),--image $(IMAGE)) >$(DIST)/install.yaml
	$(BIN)/dra install --offline --replace kai --replace karpenter --crds >$(DIST)/crds.yaml

sbom: release ## make release, and list the wheel and its locked dependencies in dist/sbom.cdx.json
	rm -rf build/sbom
	$(call tool,uv) pip install --quiet --python $(PY) --target build/sbom --constraint requirements.lock $(DIST)/*.whl
	export SYFT_CHECK_FOR_APP_UPDATE=false SYFT_FILE_METADATA_SELECTION=none && $(call tool,syft) scan dir:build/sbom \
		--override-default-catalogers python-installed-package-cataloger \
		--source-name dra-scheduler --source-version $(version) --output cyclonedx-json=$(DIST)/sbom.cdx.json

check-tag: ## fail unless TAG is v and the version
	@test "$$TAG" = "v$(version)" || { echo "TAG is '$$TAG', but must be v$(version)" >&2; exit 1; }

# All is built before anything is pushed. The release comes last, because only that step cannot be repeated.
publish: check-tag ## for the workflow of a tag: push image, chart and manual, and create the GitHub release
	@: "$${REGISTRY:?}" "$${GITHUB_REPOSITORY:?}" "$${GITHUB_ACTOR:?}" "$${GH_TOKEN:?}"
	$(MAKE) sbom docs IMAGE=$(published) CHART_IMAGE=$(published)
	docker buildx build --platform linux/amd64,linux/arm64 --tag $(published):$(version) .
	printenv GH_TOKEN | docker login $(REGISTRY) --username "$$GITHUB_ACTOR" --password-stdin
	docker buildx build --platform linux/amd64,linux/arm64 --tag $(published):$(version) --push .
	$(call tool,helm) push $(DIST)/dra-scheduler-$(version).tgz oci://$(published)/charts
	$(BIN)/ghp-import --no-jekyll --no-history --push --message "Publish the manual of $(version)" build/site
	gh release create v$(version) --verify-tag --notes "See CHANGELOG.md." $(DIST)/*

propose-lock: lock ## for the weekly workflow: open a pull request if make lock changes anything
	@: "$${GITHUB_RUN_ID:?}"
	git diff --quiet requirements.lock || { git switch --create "lock-$$GITHUB_RUN_ID" && \
		git commit --message "Update the locked dependencies" requirements.lock && \
		git push --set-upstream origin HEAD && gh pr create --fill; }

lint-workflows: sync ## check the GitHub workflows with actionlint
	$(call tool,actionlint)

run: sync ## run the operator against the current kubeconfig
	$(BIN)/kopf run -m dra_operator --all-namespaces --standalone

control-plane: sync ## compile etcd and Kubernetes 1.37, once: 6 to 40 minutes on two cores (DRA_KUBERNETES=1.36 or 1.38; 1.34 is only downloaded)
	@$(TOOLS) $(PY) -m dra_controlplane.build

clean: ## remove .venv and caches of this folder (the built control plane stays)
	rm -rf $(VENV) $(BENCH_VENV) .mypy_cache .pytest_cache .ruff_cache .import_linter_cache .hypothesis build dist
	find . -name __pycache__ -type d -prune -exec rm -rf {} +
