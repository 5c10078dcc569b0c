# Everything a person or CI runs. `make help` lists the targets.
SHELL := bash
.SHELLFLAGS := -eu -o pipefail -c
.NOTPARALLEL:
.DEFAULT_GOAL := help
CARGO := cargo
export NO_COLOR ?= 1

# One selection of packages for all tests: each other one enables other features, and compiles the libraries again.
# So does `cargo test` without --bins.
ALL := --workspace
PURE := netenf-policy netenf-api netenf-learn netenf-objects netenf-proposals netenf-analysis netenf-workflow netenf-reconcile netenf-derive netenf-overview netenf-map netenf-patch netenf-form
LOCAL_CLUSTER := $${CARGO_TARGET_DIR:-target}/debug/local-cluster
BENCH := $${CARGO_TARGET_DIR:-target}/debug/xtask bench

RELEASE ?= 8bb0f1ed

HOST = $(shell rustc --print host-tuple)
CA_BUNDLE ?= $(firstword $(wildcard /etc/pki/tls/certs/ca-bundle.crt) /etc/ssl/certs/ca-certificates.crt)

DIST_TARGETS ?= x86_64-unknown-linux-musl aarch64-unknown-linux-musl x86_64-apple-darwin aarch64-apple-darwin x86_64-pc-windows-gnu
DIST_TOOLS ?= $(CURDIR)/target/dist-tools
DIST_BUILD ?= $(CURDIR)/target/dist-build
# Where the archives will be published. Without it, krew needs --archive.
DIST_URL ?= file://$(CURDIR)/target/dist
# Where the agent's image will be published, without a tag. The plugin and the chart use it by default.
DIST_IMAGE ?=

.PHONY: help toolchain check lint-crates test-oldest test-upgrade local-cluster deps cluster cluster-down demo-cluster conformance test-vm soak test-e2e test-kernel build static-agent image dist-tools dist chart version demo fmt lint test test-all test-ci test-slow test-packets test-extra test-schemas test-unit test-cli test-scale test-simulation test-audit test-fuzz test-interop test-cilium test-on-cilium test-on-argocd test-review test-cluster test-image fuzz generate bench-tools bench bench-agent bench-review bench-cluster bench-violations bench-node score doc clean

help: ## Show this list
	@grep -hE '^[a-z0-9-]+:.*## ' $(MAKEFILE_LIST) | awk -F ':.*## ' '{printf "  make %-14s %s\n", $$1, $$2}'

toolchain:
	@tests/require.sh cargo gcc

deps: toolchain ## Check the compilers, and install the Debian packages that the tests lack (as root)
	@bash crates/testkit/src/cluster/files/packages.sh

build: toolchain ## Build the command line and the agent (debug)
	$(CARGO) build --locked -p kubectl-netenf -p netenf-agent

# Static programs resolve host names without shared libraries since glibc 2.34. --target keeps the flags away from
# procedural macros, and the remapped paths keep the user's home folder out of the program.
static-agent: ## Build the agent for the image: target/image/netenf-agent
	@{ echo 'glibc 2.34'; getconf GNU_LIBC_VERSION; } | sort -CV || { echo "error: this needs Linux with glibc 2.34 or newer; use the Dockerfile" >&2; exit 3; }
	crates=$${CARGO_HOME:-$$HOME/.cargo}; SOURCE_DATE_EPOCH=0 CFLAGS="-ffile-prefix-map=$$crates=/cargo" \
	  RUSTFLAGS="-C target-feature=+crt-static --remap-path-prefix=$$crates=/cargo" \
	  $(CARGO) build --locked --profile release-lto -p netenf-agent --target $(HOST) --target-dir target
	install -D target/$(HOST)/release-lto/netenf-agent target/image/netenf-agent

image: static-agent ## Build the agent's image without Docker: the OCI archive target/image/netenf-agent.tar
	$(CARGO) run --locked --quiet -p netenf-image -- target/image/netenf-agent $(CA_BUNDLE) target/image/netenf-agent.tar

dist-tools: toolchain
	@tests/require.sh rustup python3
	rustup target add $(DIST_TARGETS)
	[ -x "$(DIST_TOOLS)/bin/pip" ] || python3 -m venv "$(DIST_TOOLS)"
	"$(DIST_TOOLS)/bin/pip" install --quiet ziglang==0.17.1 cargo-zigbuild==0.25.1

# Zig compiles the C code and links for all platforms. xtask/frameworks replaces the SDK of macOS.
# Selecting one small test gives the debug programs the features of the tests, so that cargo reuses their libraries.
dist: dist-tools ## Build and check the plugin's archives, checksums and krew manifest in target/dist; DIST_URL is where you will publish them
	for target in $(DIST_TARGETS); do \
	  PATH="$(DIST_TOOLS)/bin:$$PATH" $(if $(DIST_IMAGE),NETENF_DEFAULT_IMAGE="$(DIST_IMAGE)") RUSTFLAGS="--remap-path-prefix=$${CARGO_HOME:-$$HOME/.cargo}=/cargo" \
	    cargo-zigbuild rustc --locked --profile release-lto -p kubectl-netenf --bin kubectl-netenf --target $$target --target-dir "$(DIST_BUILD)" \
	    -- $$([[ $$target != *-darwin ]] || echo -Lframework=xtask/frameworks); \
	done
	rm -rf target/dist "$(DIST_BUILD)/man"
	$(CARGO) build --locked $(ALL) --bin kubectl-netenf --bin xtask --test allocation
	$${CARGO_TARGET_DIR:-target}/debug/kubectl-netenf man "$(DIST_BUILD)/man"
	krew=$$(tests/peers/build.sh krew); \
	  $${CARGO_TARGET_DIR:-target}/debug/xtask dist "$(DIST_BUILD)" target/dist "$$krew" "$(DIST_URL)" $(DIST_TARGETS)
	@ls target/dist/*

chart: ## Package the Helm chart in target/chart, with DIST_IMAGE as its image
	rm -rf target/chart
	mkdir -p target/chart
	cp -r charts/network-enforcer target/chart
	sed 's|repository: ""|repository: "$(DIST_IMAGE)"|' charts/network-enforcer/values.yaml >target/chart/network-enforcer/values.yaml
	helm=$$(command -v helm || tests/peers/build.sh helm); "$$helm" package target/chart/network-enforcer --destination target/chart

version: ## Print the version of the crates, the chart and the image
	@sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml

demo: toolchain ## Run the tutorial on a recording in this repository: no cluster needed
	$(CARGO) build --locked --profile demo -p kubectl-netenf
	@bash docs/demo/demo.sh "$$($(CARGO) metadata --format-version 1 --no-deps | sed -E 's/.*"target_directory":"([^"]*)".*/\1/')/demo"

local-cluster: toolchain
	@$(CARGO) build --locked -p netenf-testkit --bin local-cluster

cluster: deps local-cluster ## Start a Kubernetes cluster on this machine, as root: CLUSTER=netenf NODES=2 IP_FAMILY=ipv4|dual ENFORCER=kube-router|netenf|cilium|none POD_NETWORK=routed|vxlan POD_DNS=service|node-local
	@[ "$(ENFORCER)" != netenf ] || $(CARGO) build --locked -p netenf-agent
	@$(LOCAL_CLUSTER) up

cluster-down: ## End that cluster and remove its files
	@[ -x $(LOCAL_CLUSTER) ] || $(MAKE) --no-print-directory local-cluster
	@$(LOCAL_CLUSTER) down

demo-cluster: local-cluster ## Install the chart in that cluster, learn from the traffic of pods, and protect a workload
	@$(LOCAL_CLUSTER) env >/dev/null
	@$(MAKE) --no-print-directory image
	@echo 'Installing Hubble and the chart'
	@$(LOCAL_CLUSTER) install target/image/netenf-agent.tar
	@variables=$$($(LOCAL_CLUSTER) env); eval "$$variables"; bash docs/demo/cluster.sh; printf '\nTo use the cluster:\n%s\n' "$$variables"

fmt: ## Format the code
	$(CARGO) fmt --all

lint: toolchain ## Format checks, clippy, the documentation, go vet, shellcheck, Biome, actionlint and cargo-deny
	@tests/run.sh lint

lint-crates: toolchain ## Check that each pure crate compiles without the features that other crates enable
	@for crate in $(PURE); do $(CARGO) check --locked --quiet -p $$crate; done

check: toolchain ## Before a commit: `make lint` and `make test`
	@tests/run.sh lint unit cli

test: toolchain ## Unit, property, snapshot and command-line tests: Rust and gcc are enough
	@tests/run.sh unit cli

test-all: test deps ## All groups of tests; needs Go, micromamba and root, installs packages, and names what it leaves out
	@tests/run.sh --continue lint slow cluster packets e2e kernel interop schemas extra fuzz

test-ci: deps ## What CI runs after `make test`: the linters, and the groups cluster and packets
	@tests/run.sh --continue lint cluster packets

test-slow: toolchain ## The long property tests and tests of size that `make test` skips: Rust and gcc are enough
	@tests/run.sh slow

test-extra: toolchain ## The other tests that `make test` skips: they need tmux, jq, Chromium, Graphviz or ../shared
	@tests/run.sh extra

test-schemas: toolchain ## The CEL rules of the CRDs, the protobuf definitions and their bindings
	@tests/run.sh schemas

test-unit: toolchain ## Unit, property, snapshot, drift and tidy tests: no network, no privileges
	@tests/run.sh unit

test-cli: toolchain ## The command line as a process
	@tests/run.sh cli

test-fuzz: toolchain ## A short run of the fuzzer on each parser, with a fixed seed
	@tests/run.sh fuzz

test-interop: toolchain ## Genuine Kubernetes code, kubectl, kube-network-policies and an OpenTelemetry Collector beside ours
	@tests/run.sh interop

test-cilium: toolchain ## A long comparison with Cilium's evaluator: 133,000 connections; not part of `make test-all`
	NETENF_CILIUM_CLUSTERS=1000 $(CARGO) test --locked $(ALL) --bins --test interop -- --nocapture cilium::

test-cluster: toolchain ## The agent, the plugin and the chart against a genuine API server
	@tests/run.sh cluster

test-packets: deps ## What is blocked on a local cluster, by kube-router and by our enforcer, as root
	@CI=1 tests/run.sh packets

test-e2e: deps ## The other tests on a local cluster with kubelets and pods, as root
	@CI=1 tests/run.sh e2e

test-on-cilium: export ENFORCER = cilium
test-on-cilium: deps ## From install to protect mode on a local cluster with Cilium, as root; not part of `make test-all`
	$(CARGO) build --locked $(ALL) --bins --test e2e
	CI=1 $(CARGO) test --locked $(ALL) --bins --test e2e -- --ignored --test-threads=1 cilium

test-on-argocd: deps ## The whole path through Git with a real Argo CD, as root; not part of `make test-all`
	$(CARGO) build --locked $(ALL) --bins --test e2e
	CI=1 $(CARGO) test --locked $(ALL) --bins --test e2e -- --ignored --nocapture argocd::

test-review: deps ## The review takes a namespace from open to confirmed on a local cluster, as root; not part of `make test-all`
	$(CARGO) build --locked $(ALL) --bins --test e2e
	CI=1 $(CARGO) test --locked $(ALL) --bins --test e2e -- --ignored --nocapture review::

test-scale: toolchain ## Protecting 200 workloads beside 20 and 50 namespaces beside 5, learning a million addresses, the review of 200 namespaces, and 20,000 revisions; not part of `make test-all`
	$(CARGO) test --locked $(ALL) --bins --test it -- --ignored --nocapture --test-threads=1 ::scale::
	$(CARGO) test --locked $(ALL) --bins --test cluster -- --ignored a_cluster_keeps_20_000_revisions

test-simulation: toolchain ## 10,000 simulated lives of a namespace, and as many with scopes, or LIVES; not part of `make test-all`
	CARGO_PROFILE_DEV_OPT_LEVEL=1 PROPTEST_CASES=$${LIVES:-10000} $(CARGO) test --locked $(ALL) --test simulation -- --ignored any_life any_scopes

test-audit: toolchain ## The audit of other projects' files with each application and each rule removed; not part of `make test-all`
	CI=1 $(CARGO) test --locked $(ALL) --bins --test it -- --ignored --nocapture audit::corpora::removal

test-kernel: deps ## The node agent with real traffic in network namespaces, as root
	@CI=1 tests/run.sh kernel

test-vm: deps ## The enforcer on Debian's kernel in an emulated machine, as root; not part of `make test-all`
	$(CARGO) build --locked $(ALL) --bins --test kernel
	$(CARGO) test --locked $(ALL) --bins --test kernel -- --ignored --nocapture virtual_machine::run

test-oldest: deps ## The chart and the whole workflow on the oldest supported Kubernetes, as root; not part of `make test-all`
	@CI=1 NETENF_TEST_VERSIONS=oldest tests/run.sh oldest

test-upgrade: deps ## The node agent of RELEASE, built from the history, with today's controller and enforcer, as root; not part of `make test-all`
	release=$$(tests/compat/build-release.sh $(RELEASE) netenf-agent); \
	  $(CARGO) build --locked $(ALL) --bins --test kernel; \
	  CI=1 NETENF_TEST_RELEASE=$$release $(CARGO) test --locked $(ALL) --bins --test kernel -- --include-ignored \
	    reporting:: upgrade::open_connections takeover::each

test-image: deps image ## The tests of the Helm chart and the local cluster with the image of a release; not part of `make test-all`
	$(CARGO) build --locked $(ALL) --bins --test chart
	NETENF_TEST_IMAGE="$$PWD/target/image/netenf-agent.tar" $(CARGO) test --locked $(ALL) --bins --test chart --test e2e

soak: deps image bench-tools ## The agents under churn on a local cluster, observing and then enforcing, for 30 MINUTES each; writes target/soak and docs/benchmarks.md
	NETENF_TEST_IMAGE="$$PWD/target/image/netenf-agent.tar" NETENF_SOAK_MINUTES=$${MINUTES:-30} $(BENCH) $(or $(SECTIONS),soak soak-enforcing)

conformance: deps ## Kubernetes' NetworkPolicy tests and those of network-policy-api, as root: ENFORCERS="netenf kube-router none"; writes docs/conformance.md
	$(CARGO) build --locked $(ALL) --bins --test conformance
	$(CARGO) test --locked $(ALL) --bins --test conformance -- --ignored --nocapture the_upstream_suites

score: toolchain ## Compare derived policies with hand-written ones, beside np-guard; writes docs/derive-score.md
	$(CARGO) test --locked $(ALL) --bins --test it -- --ignored --nocapture score::page::write

fuzz: ## Fuzz every parser for ten minutes each, or for SECONDS_EACH
	bash fuzz/run.sh continue -max_total_time=$${SECONDS_EACH:-600}

generate: ## Write all generated files: CRDs, RBAC rules, protocol bindings, completions, command reference, pictures
	$(CARGO) run --locked --quiet -p xtask -- codegen
	UPDATE_EXPECTED=1 $(CARGO) test --locked --quiet -p netenf-schema-tests --test schemas bindings::
	$(CARGO) build --locked --quiet -p kubectl-netenf
	$(CARGO) run --locked --quiet -p kubectl-netenf -- reference > docs/reference/commands.md
	{ echo '<!-- Generated by `make generate`. Do not edit. -->'; \
	  docs/demo/map.sh $${CARGO_TARGET_DIR:-target}/debug/kubectl-netenf svg; } > docs/demo/map.svg
	UPDATE_EXPECTED=1 $(CARGO) test --locked --quiet -p kubectl-netenf --test it review::pages:: -- --include-ignored
	@for shell in bash zsh fish; do \
	  $(CARGO) run --locked --quiet -p kubectl-netenf -- completion $$shell \
	    | awk -v mark='# Generated by `make generate`. Do not edit.' \
	      'NR == 1 && !/^#compdef/ {print mark} {print} NR == 1 && /^#compdef/ {print mark}' \
	    > completions/kubectl-netenf.$$shell; \
	done

# The programs that measure. xtask builds those that are measured.
bench-tools: toolchain
	$(CARGO) build --locked $(ALL) --bins --test cluster --test kernel --test e2e

bench: bench-tools ## Measure beside the peers, and write docs/benchmarks.md, or only its SECTIONS; about two hours
	$(BENCH) $(SECTIONS)

bench-agent: bench-tools static-agent ## Write the section on the agent: an hour of known traffic, beside the agent of RELEASE; about 80 minutes
	release=$$(tests/compat/build-release.sh $(RELEASE) netenf-agent); \
	  cp $${CARGO_TARGET_DIR:-target}/debug/generate-flows target/image; \
	  NETENF_BENCH_RELEASE=$$release/bin NETENF_BENCH_PROGRAMS=target/image $(BENCH) agent

bench-review: bench-tools ## Write the section on the review: 10,000 proposals and 1,000 flows a second; about five minutes
	$(BENCH) review

bench-cluster: deps image bench-tools ## Write the section on the start of a local cluster and of the agent's pod, as root; about five minutes
	NETENF_TEST_IMAGE="$$PWD/target/image/netenf-agent.tar" $(BENCH) cluster

bench-violations: deps ## Print the time from a blocked call to its row in `violations --watch`, as root: ENFORCER=kube-router|cilium|netenf
	$(CARGO) build --locked $(ALL) --bins --test e2e
	CI=1 $(CARGO) test --locked $(ALL) --bins --test e2e -- --ignored --nocapture packets::latency::

bench-node: deps bench-tools ## Write the sections on what observing and enforcing cost, as root; about half an hour
	[ -n "$${NETENF_BENCH_PROGRAMS:-}" ] || $(MAKE) static-agent
	NETENF_BENCH_PROGRAMS=$${NETENF_BENCH_PROGRAMS:-target/image} $(BENCH) node sockets enforcer enforcer-scale new-pods

doc: ## Build the documentation of the crates
	$(CARGO) doc --locked --workspace --no-deps

clean: ## Remove what was built
	$(CARGO) clean
