.DEFAULT_GOAL := help
.PHONY: help build dist test-dist wheel demo demo-cloud demo-languages demo-spark postgres-programs demo-postgres serve examples test test-one
.PHONY: test-all test-release reference site coverage simulate fuzz bench rivals kv-programs kv-demo kv-bench clean

TARGET_DIR := $(or $(CARGO_TARGET_DIR),target)
SERVERS := $(or $(HOLLOWCAST_SERVERS),target/servers)
LIBRARY_SUFFIX = $(if $(filter Darwin,$(shell uname)),dylib,so)
# With huge pages for its allocator, rustc takes less time.
HUGE_PAGES = $(if $(filter Linux,$(shell uname)),MALLOC_CONF=thp:always)
KV_BUILD := --locked -p hollowcast-kv -p hollowcast-kv-trials --no-default-features --features hollowcast-kv/nats

DEMOS := demo.*|serve|examples|kv-demo
TESTS := test.*|coverage|simulate|fuzz
BENCHMARKS := bench|rivals|kv-bench
# Prints a heading, and the targets that match the second argument but not the third.
list_targets = @echo "$(1)"; grep -hE '^($(2)):.*\#\#' $(MAKEFILE_LIST) | grep -vE '^($(3)):' | sed -E 's/^/  /; s/:.*\#\# /\t/' | expand -t 20

help:
	$(call list_targets,Demos:,$(DEMOS),help)
	$(call list_targets,Tests:,$(TESTS),help)
	$(call list_targets,Benchmarks:,$(BENCHMARKS),help)
	$(call list_targets,Builds:,[a-z-]+,$(DEMOS)|$(TESTS)|$(BENCHMARKS))

build: ## Build the optimised command line, target/release/hollowcast
	cargo build --release --locked

dist: ## Build the packages that users install into target/dist; PACKAGES="archive go" chooses them, TARGET=linux-aarch64 their platform, CONTRIBUTING.md has all settings
	scripts/dist/build.sh

test-dist: ## Install each package of target/dist outside the checkout, and look a record up with it
	scripts/dist/test.sh

wheel: ## Build the Python package into target/wheels; PROFILE=examples builds faster
	scripts/servers.sh maturin
	rm -rf target/wheels
	$(SERVERS)/maturin/bin/maturin build --profile $(or $(PROFILE),release) --locked --manifest-path bindings/python/Cargo.toml --out target/wheels

demo: ## Run the guided tour: publish, follow, look up, survive a damaged file, stop a bad release
	$(HUGE_PAGES) cargo build --profile demo --locked -p hollowcast-cli --bin hollowcast --no-default-features
	$(TARGET_DIR)/demo/hollowcast demo
	@echo "This build is not optimised, so that it compiles quickly. docs/performance.md has the times of an optimised build."

demo-cloud: ## Run a tour on real parts of this machine: an S3 server, NATS, and consumers in processes of their own
	scripts/servers.sh versitygw nats-server toxiproxy
	cargo build --profile examples --locked -p hollowcast-cli --bin hollowcast -p hollowcast-integration --bin demo-cloud --features programs
	$(TARGET_DIR)/examples/demo-cloud

demo-languages: ## Follow one dataset from Rust, Python, Go, Java and Node.js; needs all five
	scripts/demo-languages.sh

demo-spark: ## Publish two versions with a local Spark, and read them from two parts; needs Python and Java
	scripts/spark.sh demo

# HOLLOWCAST_PROGRAM names a program to test instead of building one.
postgres-programs:
	scripts/servers.sh postgres
	cargo build --profile examples --locked -p hollowcast-postgres-trials --features programs $(if $(HOLLOWCAST_PROGRAM),,-p hollowcast-cli --no-default-features --features hollowcast-cli/postgres,hollowcast-cli/s3)

demo-postgres: postgres-programs ## Start PostgreSQL, change rows, and show them in a consumer
	$(TARGET_DIR)/examples/postgres-trials demo

serve: ## Serve the world's airports on this machine: a web page and an HTTP API
	cargo build --profile examples --locked -p hollowcast-cli --bin hollowcast --no-default-features --features services
	scripts/serve.sh

examples: ## Run all examples
	scripts/examples.sh

test: ## Test the library, the services and the command line; needs only Rust and a C compiler
	scripts/check.sh $(if $(filter all,$(FEATURES)),features,quick)

test-one: ## While editing: build only the tests IN=tests/library, incrementally, and run those that match FILTER=standby
	@set -f; scripts/test-one.sh "$$IN" $$FILTER

test-all: ## Run all lints and tests but the long trials, or SUITES="lints chaos"; installs tools and servers below target/, and with APT=yes also by apt-get
	scripts/check.sh $(SUITES)

test-release: ## Check a release: run all suites, including the long trials; needs Linux, root and many hours
	scripts/check.sh --release

reference: ## Generate docs/reference from --help and the configuration files; BUILT may name a folder that has both programs
	$(if $(BUILT),,cargo build --locked -p hollowcast-cli -p hollowcast-kv)
	python3 -B scripts/build_reference.py $(or $(BUILT),$(TARGET_DIR)/debug)

site: ## Build the pages as a web site with search into target/site, and check its links; needs Python
	scripts/servers.sh mdbook
	python3 scripts/build_site.py $(SERVERS)/mdbook/mdbook

coverage: ## Print the share of the library's lines that the tests of all crates and readers reach, and expect more than 95 %
	scripts/coverage.sh

simulate: ## Run all parts under faults on simulated time, for REFRESHES=1000000; SEED=7 prints the trace of one run
	HOLLOWCAST_SIMULATION_REFRESHES=$(or $(REFRESHES),1000000) $(if $(SEED),HOLLOWCAST_SIMULATION_SEED=$(SEED)) \
		cargo test --profile examples --locked -p hollowcast --test simulation -- --nocapture $(if $(SEED),all_checks_hold)

fuzz: ## Feed hostile bytes to all parsers for MINUTES=15; TARGETS="csv http" chooses them
	RUSTC_WORKSPACE_WRAPPER="$(CURDIR)/fuzz/instrument.sh" cargo build --locked --workspace --features hollowcast-fuzz/libfuzzer --example fuzz
	MINUTES=$(MINUTES) fuzz/search.sh $(TARGETS)

bench: ## Run the benchmark NAME=dataset; benches/README.md lists the others and their settings
	benches/run.sh $(NAME)

# With PACKAGED=yes, it measures the CLI and the extensions that `make dist` has built for Linux.
rivals: CROSS = $(TARGET_DIR)/cross/$(shell uname -m)-unknown-linux
rivals: PROGRAMS = $(if $(PACKAGED),$(CROSS)-musl,$(TARGET_DIR))/release
rivals: LIBRARIES = $(if $(PACKAGED),$(CROSS)-gnu,$(TARGET_DIR))/release
rivals: ## Measure Hollowcast beside its rivals, and write docs/performance.md; PARTS="files releases" chooses parts, OPTIONS=--help lists them and the options
	scripts/servers.sh hollow sparkey duckdb releases $(if $(filter addresses,$(or $(PARTS),addresses)),geoip maxmind) \
		$(if $(filter starts everyday cycle,$(or $(PARTS),starts)),cities) $(if $(filter network cycle,$(or $(PARTS),network)),versitygw) \
		$(if $(filter service,$(or $(PARTS),service)),redis) $(if $(filter stream,$(or $(PARTS),stream)),kafka)
	cargo build --release --locked -p hollowcast-rivals $(if $(PACKAGED),,-p hollowcast-cli -p hollowcast-node -p hollowcast-python \
		--no-default-features --features hollowcast-cli/parquet,hollowcast-cli/services,hollowcast-cli/kafka-source)
	$(TARGET_DIR)/release/hollowcast-rivals --program $(PROGRAMS)/hollowcast --addon $(LIBRARIES)/libhollowcast_node.$(LIBRARY_SUFFIX) \
		--extension $(LIBRARIES)/libhollowcast_python.$(LIBRARY_SUFFIX) --servers $(SERVERS) \
		--hollow $(SERVERS)/hollow/hollow.jar --sparkey $(SERVERS)/sparkey --duckdb $(SERVERS)/duckdb \
		--geoip $(SERVERS)/geoip --maxmind $(SERVERS)/maxmind/maxmind-db.jar \
		--releases cli/airports=icao --releases $(SERVERS)/releases/emojibase=hexcode --releases $(SERVERS)/releases/browsers=id \
		--starts $(SERVERS)/cities/cities.json=geonameid=name --starts cli/airports/01.csv.zst=icao=name \
		--starts $(SERVERS)/releases/emojibase/release-1.json=hexcode=label --starts $(SERVERS)/releases/browsers/browsers-1.json=id \
		--cycle $(SERVERS)/cities/cities.json=geonameid=name --stream $(SERVERS)/releases/browsers/browsers-1.json=id=source_file \
		--page docs/performance.md --page benches/README.md $(PARTS) $(OPTIONS)

kv-programs:
	cargo build --profile examples $(KV_BUILD) --bins

kv-demo: kv-programs ## Run the tour of the key-value store: six nodes, a killed leader, a new replica, a consumer that follows
	$(TARGET_DIR)/examples/kv-trials demo

kv-bench: ## Measure the key-value store; PARTS="etcd feed" chooses parts, OPTIONS=--help lists them
	cargo build --release $(KV_BUILD) --bins
	$(if $(filter etcd,$(or $(PARTS),etcd)),scripts/servers.sh etcd)
	$(if $(filter feed,$(or $(PARTS),feed)),scripts/servers.sh nats-server)
	$(TARGET_DIR)/release/kv-trials bench $(PARTS) $(OPTIONS)

clean: ## Remove all build output
	cargo clean
