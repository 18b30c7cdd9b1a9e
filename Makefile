# `make run` and `make test` install what they need. `make help` lists the other targets; docs/internals/development.md explains them.

SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c

# Outside the clone, so that dependencies are compiled once per machine.
export CARGO_TARGET_DIR ?= $(HOME)/.cache/messenger/target
export PATH := $(HOME)/.cache/messenger/node/bin:$(PATH):$(HOME)/.cargo/bin

# Use ccache if it is installed, unless the caller has chosen a compiler.
ifneq ($(shell command -v ccache 2>/dev/null),)
ifeq ($(origin CC),default)
export CC := ccache gcc
endif
ifeq ($(origin CXX),default)
export CXX := ccache g++
endif
endif

# Shares unoptimized crates between clones.
CARGO := .ci/artifacts.py cargo
MESSENGER := $(CARGO_TARGET_DIR)/debug/messenger
OPTIMISED := $(CARGO_TARGET_DIR)/release/messenger
# The build for `make deb` and the benchmarks. PGO=1 adds profile-guided optimization, which compiles the server twice.
SHIPPED := $(if $(filter 1,$(PGO)),release-pgo,release)

# Names this clone, because the binary may have been built in another one that no longer exists.
CHAOS := CARGO_MANIFEST_DIR="$(CURDIR)/chaos" "$(CARGO_TARGET_DIR)/debug/messenger-chaos"

# For the end-to-end tests that only `make test-all` runs. Each test has 15 minutes. Without --lib, Cargo compiles dependencies again.
SLOW_TESTS := $(CARGO) test --locked --lib --tests --package messenger-tests --package messenger-features \
  --config "target.'cfg(all())'.runner = ['$(CURDIR)/.ci/supervise', '900', 'disk']"

.PHONY: help setup setup-test setup-check setup-ci setup-release web build run check test test-all test-clients test-apps test-native test-sdks test-upgrade test-organization test-bots test-stalls test-large test-cold test-stored-data test-encrypted-chats test-chat-engine test-accounts lint format wasm generate chaos chaos-long prove release release-pgo deb \
  grow scale day build-measure bench bench-pressure bench-ldap bench-grow screenshots conformance fuzz docs ci version dist dist-tools publish test-dist test-image test-install test-helm

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' Makefile

setup:
	@.ci/setup

setup-test setup-check setup-ci setup-release:
	@.ci/setup $(@:setup-%=%)

web: ## build the web client, which is embedded in the binary
	@.ci/web

build: setup web ## build the unoptimized binary
	@$(CARGO) build --locked --workspace --bin messenger

ifeq ($(RELEASE),1)
run: release
	@exec "$(OPTIMISED)" dev
else
run: build ## build and start a local cluster of three nodes (RELEASE=1: the optimized binary)
	@echo "This is an unoptimized build, about a quarter as fast as a release. For full speed, use: make run RELEASE=1"
	@exec "$(MESSENGER)" dev
endif

# The scripts run without a terminal's input, so `setup` comes first, in case it has to ask for a password.
check: setup-check ## before a commit: format, lint, and test what the changes affect (BASE=commit: since that commit)
	@.ci/check

test: setup-test $(if $(CRATE)$(FILTER),web) ## run the quick tier of tests (CRATE=gateway FILTER=pins: those Rust tests instead)
	@exec $(if $(CRATE)$(FILTER),.ci/rust-tests $(CRATE) -- $(FILTER),.ci/test --fresh quick)

test-all: $(if $(SUITE),setup-test,setup-ci) ## run every suite that has not passed on these sources (SUITE=browser: only that one; FRESH=1: even if it has passed)
	@set -f; .ci/test $(SUITE)

test-clients: setup ## test the TypeScript SDK, the components and the web client, in Node.js, Chromium and Firefox
	@.ci/test typescript-units typescript react web-units browser examples

test-apps: $(if $(BINARY),,build) ## install the components into new Vite and Next.js apps, and chat while a node is killed (BINARY=path)
	@.ci/tools
	@MESSENGER_BIN="$(or $(BINARY),$(MESSENGER))" .ci/examples apps

test-native: $(if $(BINARY),,build) ## run the SDK and the hooks under Hermes, and bundle the Expo example (BINARY=path)
	@MESSENGER_BIN="$(or $(BINARY),$(MESSENGER))" sdk/native/test

test-sdks: setup ## test the Python and Kotlin SDKs, and run the conformance suite for all four SDKs
	@.ci/test python kotlin sdk-conformance sdk-installs

test-upgrade: setup web ## upgrade a cluster of the previous release node by node (PREVIOUS=path: its binary; otherwise it is built)
	@previous="$(or $(PREVIOUS),$$(.ci/previous))"; $(CARGO) build --locked --workspace --bin messenger; \
	  MESSENGER_PREVIOUS_BIN="$$previous" MESSENGER_BIN="$(MESSENGER)" $(SLOW_TESTS) \
	  --features messenger-tests/previous-release -- upgrade::previous

test-organization: build ## test SCIM, LDAP and SAML against third-party directories and test suites (FILTER=ldap: only some)
	@.ci/servers; for install in .ci/interop/{ldap,saml,scim}; do "$$install"; done
	@MESSENGER_BIN="$(MESSENGER)" $(SLOW_TESTS) --features messenger-tests/interop -- organization::interop::$(FILTER)

test-bots: build ## test Slack's API and the MCP server with official libraries and third-party bots (FILTER=slack: only some)
	@for install in .ci/interop/{slack,mcp}*; do "$$install"; done
	@MESSENGER_BIN="$(MESSENGER)" $(SLOW_TESTS) --features messenger-tests/interop -- integrations::interop::$(FILTER)

test-stalls: build ## test real nodes while one is paused or partitioned, and on slow disks; needs an idle machine
	@MESSENGER_BIN="$(MESSENGER)" $(SLOW_TESTS) --package messenger-chaos --features messenger-chaos/idle-machine \
	  -- stalls:: --nocapture --test-threads=1

test-large: build ## test relays, operations and deletions in a simulated cluster of 12 nodes, wakes on 48 nodes, and an import of 100,000 users
	@$(SLOW_TESTS) --package messenger-chaos --features messenger-chaos/idle-machine -- large:: on_48_nodes
	@MESSENGER_BIN="$(MESSENGER)" $(subst '900','1500',$(SLOW_TESTS)) --features messenger-tests/large -- imports::large::

test-cold: build ## test cold history while leaders die, shards split and an S3 server fails
	@.ci/servers
	@MESSENGER_BIN="$(MESSENGER)" $(SLOW_TESTS) --package messenger-chaos --features messenger-chaos/idle-machine \
	  -- cold:: --test-threads=1

test-accounts: setup web ## check who can open an account against a model, in 10,000 generated sequences
	@MODEL_SEQUENCES=$(or $(MODEL_SEQUENCES),10000) $(SLOW_TESTS) --package messenger-identity \
	  -- generated_sequences_keep_each_account_with_its_person

test-encrypted-chats: setup ## check devices, backups and signed groups against a model, in 10,000 generated sequences
	@MODEL_SEQUENCES=$(or $(MODEL_SEQUENCES),10000) $(CARGO) test --locked --lib --package messenger-client \
	  --config profile.dev.package.messenger-client.opt-level=1 \
	  -- generated_sequences_keep_the_promises_of_encrypted_chats

test-chat-engine: $(if $(BINARY),,build) ## check that a running chat displays the same as a new one, in 1,000 generated sequences (BINARY=path)
	@.ci/npm sdk/typescript
	@MESSENGER_BIN="$(or $(BINARY),$(MESSENGER))" MODEL_SEQUENCES=$(or $(MODEL_SEQUENCES),1000) npm --silent --prefix sdk/typescript run test:model

test-stored-data: setup web ## check backups, restores and cold history against a model, in 10,000 generated sequences
	@MODEL_SEQUENCES=$(or $(MODEL_SEQUENCES),10000) $(SLOW_TESTS) --package messenger-backup \
	  -- generated_sequences_keep_the_promises_about_stored_data

lint: setup-check ## check formatting, lints, types, links, licences and security advisories
	@.ci/test 'lint-*'

format: ## format the Rust sources, and the TypeScript and JavaScript files that .prettierignore does not list
	@cargo fmt --all
	@cargo fmt --all --manifest-path sdk/Cargo.toml
	@.ci/format write

wasm: ## rebuild the committed WebAssembly module after a change to client/ or proto/
	@client/wasm/build

generate: build ## regenerate the SDK's API types and notification tables, and the features on the upgrade page
	@UPDATE_DOCS=1 .ci/rust-tests proto text -- the_generated
	@.ci/npm sdk/typescript
	@npm --silent --prefix sdk/typescript run build
	@MESSENGER_BIN="$(MESSENGER)" npm --silent --prefix sdk/typescript run generate

chaos: setup ## inject faults into nodes, disks, clocks and networks for about ten minutes, then roll disks back, and check every invariant
	@$(CARGO) build --locked --workspace --bins
	@MESSENGER_BIN="$(MESSENGER)" $(CHAOS) run --for 6m
	@MESSENGER_BIN="$(MESSENGER)" $(CHAOS) rollback

chaos-long: setup ## the same for two hours, and 30 rounds of rollbacks
	@$(CARGO) build --locked --workspace --bins
	@MESSENGER_BIN="$(MESSENGER)" $(CHAOS) run --for 2h
	@MESSENGER_BIN="$(MESSENGER)" $(CHAOS) rollback --rounds 30

prove: setup ## inject known bugs, and check that the fault tests detect each one
	@$(CARGO) build --locked --workspace --bins
	@MESSENGER_BIN="$(MESSENGER)" $(CHAOS) prove

grow: setup ## grow a cluster from 3 to 16 processes under load, stop a zone, and check every invariant
	@$(CARGO) build --locked --workspace --bins
	@MESSENGER_BIN="$(MESSENGER)" $(CHAOS) grow

scale: setup ## compare a node's work in simulated clusters of 3, 12 and 48 nodes; options go in ARGS
	@$(CARGO) build --locked --workspace --bin messenger-chaos
	@$(CHAOS) scale $(ARGS)

build-measure: setup-release web ## build the optimized binary and the simulator, with the settings of a release
	@.ci/release-cargo build --locked --release --workspace --bins
	@echo "built $(OPTIMISED)"

day: build-measure ## simulate a day with failures and an upgrade, and report the service levels; options go in ARGS
	@CARGO_MANIFEST_DIR="$(CURDIR)/chaos" "$(CARGO_TARGET_DIR)/release/messenger-chaos" day $(ARGS)

release: setup-release web ## build the optimized binary, with RocksDB and libstdc++ linked statically
	@.ci/release-cargo build --locked --release --workspace --bin messenger
	@echo "built $(OPTIMISED)"

release-pgo: setup-release web ## the same with profile-guided optimization, as in `make dist`; compiles twice
	@node/scripts/pgo.sh

deb: $(if $(BINARY),,$(SHIPPED)) ## build a Debian package (BINARY=path: from an existing binary; PGO=1: as in a release)
	@deploy/debian/build.sh "$(or $(BINARY),$(OPTIMISED))" "$(CARGO_TARGET_DIR)/debian"

ci: ## run everything that continuous integration checks
	@.ci/run

version: ## print the version, and check that all packages have it (TAG=v1.2.3: check that tag too)
	@deploy/dist/version.sh "$${TAG:-}"

# A missing tool is reported before the long compilation.
dist-tools:
	@deploy/dist/tools.sh $(or $(PARTS),archive deb rpm image chart npm python maven sbom)

dist: dist-tools $(if $(BINARY),,$(if $(filter 0,$(PGO)),release,release-pgo)) ## build all release files (BINARY=path: from an existing binary); see docs/internals/releasing.md
	@deploy/dist/build.sh $(if $(filter 1,$(DEBUG)),--debug) $(if $(filter built,$(SDKS)),--built-sdks) \
	  "$(or $(BINARY),$(OPTIMISED))" "$(or $(DIST),$(CARGO_TARGET_DIR)/dist)" $(PARTS)

publish: ## publish a GitHub release (TAG=v1.2.3, FROM=the dist directories of both architectures)
	@deploy/dist/publish.sh "$${TAG:-}" $(FROM)

test-helm: $(if $(BINARY),,build) ## test the Helm chart against a real Kubernetes API server (BINARY=path, PREVIOUS=path: existing binaries)
	@previous="$(or $(PREVIOUS),$$(.ci/previous))"; $(if $(BINARY),,$(CARGO) build --locked --workspace --bin messenger;) \
	  deploy/helm/tests/run "$(or $(BINARY),$(MESSENGER))" "$$previous" $(FILTER)

test-image: $(if $(BINARY),,build) ## run docker-compose.yml in containers, as root (BINARY=path: a binary or an image archive)
	@tests/install/image.sh "$(or $(BINARY),$(MESSENGER))"

test-install: $(if $(BINARY),,build) ## install and upgrade the Debian package in a fresh root, as root (BINARY=path PREVIOUS=path FILTER=setup|upgrade)
	@previous="$(or $(PREVIOUS),$$(.ci/previous))"; $(if $(BINARY),,$(CARGO) build --locked --workspace --bin messenger;) \
	  tests/install/package.sh "$(or $(BINARY),$(MESSENGER))" "$$previous"

test-dist: setup ## build the release files from the unoptimized binary, and install them
	@.ci/test dist

bench: $(if $(BINARY),,$(SHIPPED)) ## measure chat traffic beside ejabberd, and all other figures of BENCHMARKS.md
	@exec node/scripts/bench.py "$(or $(BINARY),$(OPTIMISED))" $(if $(BASELINE),--baseline "$(BASELINE)") \
	  $(if $(PARTS),--parts $(PARTS)) $(if $(SET),--set $(SET)) $(if $(UPDATE),--update)

bench-pressure: $(if $(BINARY)$(MESSENGER_BIN),,build) ## measure a cut-off node, overload, a reconnect storm and background work against their targets
	@exec node/scripts/bench.py "$(or $(BINARY),$(MESSENGER_BIN),$(MESSENGER))" --results .bench/pressure.json $(if $(SET),--set $(SET)) \
	  --parts $(or $(PARTS),cut-off overload-rest overload-socket overload-many overload-tenant storm webhooks offloading)

bench-ldap: $(if $(BINARY),,$(SHIPPED)) ## measure the synchronization of a large LDAP directory and its effect on messages
	@.ci/servers
	@node/scripts/bench_ldap.py "$(or $(BINARY),$(OPTIMISED))"

bench-grow: $(SHIPPED) ## measure a cluster with a million messages while it grows and shrinks under load
	@exec node/scripts/grow.py "$(OPTIMISED)"

screenshots: release ## capture the console under load, including docs/operating/console.png (needs Chromium)
	@.ci/setup
	@mkdir -p "$(CARGO_TARGET_DIR)/screenshots"
	@MESSENGER_BIN="$(OPTIMISED)" MESSENGER_SCREENSHOTS="$(CARGO_TARGET_DIR)/screenshots" \
	  .ci/rust-tests tests -- console::an_operator_signs_in --nocapture
	@cp "$(CARGO_TARGET_DIR)/screenshots/console.png" docs/operating/console.png

docs: $(if $(MESSENGER_BIN),,build) ## build the documentation site, with search and the API reference (MESSENGER_BIN=path: use that binary)
	@.ci/docs

conformance: build ## test generated clients, and every route against its description (needs Go; installs its other tools)
	@exec node/scripts/conformance.sh "$(MESSENGER)"

fuzz: setup ## fuzz the parsers of peer messages, client frames and uploaded files for ten minutes
	@FUZZ_SECONDS=200 .ci/rust-tests proto -- tests::fuzz:: --nocapture
	@FUZZ_SECONDS=200 .ci/rust-tests realtime -- no_text_upsets_the_reader --nocapture
	@FUZZ_SECONDS=200 .ci/rust-tests storage -- fuzz_metadata_parsers --nocapture
