.DEFAULT_GOAL := help
.PHONY: help help-all demo demo-cloud demo-languages serve examples test test-one test-all coverage test-damage test-faults test-model test-pages test-readers test-rollouts test-small-disk test-upgrade simulate simulate-bugs fuzz miri soak bench bench-fleet bench-http bench-indexes bench-periods bench-python bench-sizes bench-uploads wheel rivals kv-programs kv-demo test-kv-upgrade chaos kv-bench build clean

TARGET_DIR := $(or $(CARGO_TARGET_DIR),target)
SERVERS := $(or $(HOLLOWCAST_SERVERS),target/servers)
LIBRARY_SUFFIX = $(if $(filter Darwin,$(shell uname)),dylib,so)
# With huge pages for its allocator, rustc takes less time.
HUGE_PAGES = $(if $(filter Linux,$(shell uname)),MALLOC_CONF=thp:always)
KV_BUILD := --locked -p hollowcast-kv -p hollowcast-kv-trials --no-default-features --features hollowcast-kv/nats

DAILY := demo|serve|build|test|test-one|test-all|reference|site|rivals|dist|clean|help.*
DEMOS := demo-.*|examples|kv-demo
TESTS := test-.*|coverage|simulate.*|fuzz.*|miri|soak|chaos
BENCHMARKS := bench.*|kv-bench
# Prints a heading, and the targets that match the second argument but not the third.
list_targets = @echo "$(1)"; grep -hE '^($(2)):.*\#\#' $(MAKEFILE_LIST) | grep -vE '^($(3)):' | sed -E 's/^/  /; s/:.*\#\# /\t/' | expand -t 24

help: ## List the daily targets
	$(call list_targets,Daily targets:,$(DAILY),help)

help-all: ## List all other targets, in groups
	$(call list_targets,Demos:,$(DEMOS),$(DAILY))
	$(call list_targets,Long tests:,$(TESTS),$(DAILY))
	$(call list_targets,Benchmarks:,$(BENCHMARKS),$(DAILY))
	$(call list_targets,Others:,[a-z-]+,$(DAILY)|$(DEMOS)|$(TESTS)|$(BENCHMARKS))

build: ## Build the optimised command line, target/release/hollowcast
	cargo build --release --locked

.PHONY: dist test-dist
dist: ## Build the packages that users install into target/dist; PACKAGES="archive go" chooses them, TARGET=linux-aarch64 their platform, CONTRIBUTING.md has all settings
	scripts/dist/build.sh

test-dist: ## Install each package of target/dist outside the checkout, and look a record up with it
	scripts/dist/test.sh

.PHONY: test-static test-arm bench-static
test-static: ## Follow a dataset on S3 with TLS from a Go service in an empty root; HOLLOWCAST_PROGRAM may name a static program
	integration/portable/empty-root.sh

test-arm: ## Exchange datasets between x86-64 and Arm under QEMU; HOLLOWCAST_PROGRAM and HOLLOWCAST_ARM_PROGRAM may name static programs
	integration/portable/arm.sh

bench-static: build ## Compare CPU time and private memory of the static program with those of `make build`; OPTIONS=--help lists the options
	scripts/dist/cross.sh build $$(uname -m)-unknown-linux-musl --release -p hollowcast-cli -p hollowcast-kv
	python3 -B integration/portable/bench.py $(TARGET_DIR)/release/hollowcast $(TARGET_DIR)/cross/$$(uname -m)-unknown-linux-musl/release/hollowcast $(OPTIONS)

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

.PHONY: demo-spark bench-spark
demo-spark: ## Publish two versions with a local Spark, and read them from two parts; needs Python and Java
	scripts/spark.sh demo

bench-spark: ## Measure RECORDS=10000000 on a local Spark beside one machine; HOLLOWCAST_EXTENSION and HOLLOWCAST_PROGRAM may name built files
	scripts/spark.sh bench $(RECORDS)

.PHONY: postgres-programs demo-postgres test-postgres bench-postgres
# HOLLOWCAST_PROGRAM names a program to test instead of building one.
postgres-programs:
	scripts/servers.sh postgres
	cargo build --profile examples --locked -p hollowcast-postgres-trials --features programs $(if $(HOLLOWCAST_PROGRAM),,-p hollowcast-cli --no-default-features --features hollowcast-cli/postgres,hollowcast-cli/s3)

demo-postgres: postgres-programs ## Start PostgreSQL, change rows, and show them in a consumer
	$(TARGET_DIR)/examples/postgres-trials demo

test-postgres: postgres-programs ## Take STEPS=64 migrations, restores and freezes of SEED=1 on PostgreSQL 15 and 18, then move money for MINUTES=20 while producers, database and store fail
	scripts/servers.sh versitygw postgres-15 postgres-18
	$(TARGET_DIR)/examples/postgres-trials migrations --server postgres-15 --steps $(or $(STEPS),64) --seed $(or $(SEED),1)
	$(TARGET_DIR)/examples/postgres-trials migrations --server postgres-18 --steps $(or $(STEPS),64) --seed $(or $(SEED),1)
	$(TARGET_DIR)/examples/postgres-trials transfers --minutes $(or $(MINUTES),20) $(OPTIONS)

bench-postgres: postgres-programs ## Measure the delay of a commit in PostgreSQL, the first version, and a backlog; OPTIONS=--help lists the options
	$(TARGET_DIR)/examples/postgres-trials bench $(OPTIONS)

serve: ## Serve the world's airports on this machine: a web page and an HTTP API
	cargo build --profile examples --locked -p hollowcast-cli --bin hollowcast --no-default-features --features services
	scripts/serve.sh

examples: ## Run all examples
	scripts/examples.sh

test: ## Test the library, the services and the command line; needs only Rust and a C compiler
	scripts/check.sh $(if $(filter all,$(FEATURES)),features,quick)

test-one: ## While editing: build only the tests IN=tests/library, incrementally, and run those that match FILTER=standby
	@set -f; scripts/test-one.sh "$$IN" $$FILTER

test-all: ## Run all lints and tests, or SUITES="lints kv"; installs tools and servers below target/, and with APT=yes also by apt-get
	scripts/check.sh $(SUITES)

.PHONY: reference site
reference: ## Generate docs/reference from --help and the configuration files; BUILT may name a folder that has both programs
	$(if $(BUILT),,cargo build --locked -p hollowcast-cli -p hollowcast-kv)
	python3 -B scripts/build_reference.py $(or $(BUILT),$(TARGET_DIR)/debug)

site: ## Build the pages as a web site with search into target/site, and check its links; needs Python
	scripts/servers.sh mdbook
	python3 scripts/build_site.py $(SERVERS)/mdbook/mdbook

coverage: ## Print the share of the library's lines that the tests of all crates and readers reach, and expect more than 95 %
	scripts/coverage.sh

test-damage: ## Corrupt each file of a store and a state directory with FLIPS=48 flipped bits and in other ways, and kill KILLS=300 processes
	HOLLOWCAST_FLIPS=$(or $(FLIPS),48) cargo test --locked --test library rules::damage:: -- --show-output
	HOLLOWCAST_KILLS=$(or $(KILLS),300) cargo test --locked --test cli killed:: -- --show-output

test-faults: ## Run all tests of faults on real servers, and print how long each recovery took
	scripts/servers.sh versitygw nats-server toxiproxy
	cargo test --locked -p hollowcast-integration --test faults -- --include-ignored --show-output

test-model: ## Compare CHAINS=1000 random chains of versions with plain maps
	HOLLOWCAST_MODEL_CHAINS=$(or $(CHAINS),1000) cargo test --locked --test model

test-pages: ## Open every view of 5 million records in Chromium, and print how long each took
	scripts/servers.sh axe
	RECORDS=$(or $(RECORDS),5000000) cargo test --profile examples --locked -p hollowcast-integration --test page many_records -- --nocapture

test-readers: ## Compare the readers for Go, Java, Node.js and Python with export in SEEDS=50 random histories; SOAK=20m reads beside new versions for that time
	scripts/servers.sh golangci-lint eslint nats-server
	cargo build --locked -p hollowcast-cli -p hollowcast-node -p hollowcast-python
	SEEDS=$(or $(SEEDS),50) HOLLOWCAST_SOAK=$(SOAK) scripts/readers.sh

.PHONY: test-frameworks
test-frameworks: ## Try the libraries in uWSGI, gunicorn, Celery, Vitest and esbuild, and on their oldest and newest runtimes; PARTS="servers node-tools python=3.10" chooses parts; needs Linux and micromamba
	cargo test --locked --no-run --workspace --test cli --test python --test addon
	integration/frameworks/run.sh $(TARGET_DIR)/debug $(PARTS)

.PHONY: test-reference-files
test-reference-files: ## Publish real reference files from Debian, PyPI and npm unedited, and compare records and lookups with a script; HOLLOWCAST_PROGRAM may name a built program
	$(if $(HOLLOWCAST_PROGRAM),,cargo build --locked -p hollowcast-cli --bin hollowcast --no-default-features --features services)
	python3 scripts/reference_files.py $(or $(HOLLOWCAST_PROGRAM),$(TARGET_DIR)/debug/hollowcast)
	python3 scripts/reference_addresses.py $(or $(HOLLOWCAST_PROGRAM),$(TARGET_DIR)/debug/hollowcast)

.PHONY: test-large-fleet
test-large-fleet: ## Count what 10 and 1,000 consumers behind nginx ask of an S3 server, and start 200 hosts at once; OPTIONS=--help lists the options; HOLLOWCAST_PROGRAM may name a built program
	scripts/servers.sh versitygw nginx
	$(if $(HOLLOWCAST_PROGRAM),,cargo build --profile examples --locked -p hollowcast-cli --bin hollowcast --no-default-features --features services,s3)
	python3 -B scripts/large_fleet.py $(or $(HOLLOWCAST_PROGRAM),$(TARGET_DIR)/examples/hollowcast) $(OPTIONS)

.PHONY: test-many-datasets
test-many-datasets: ## Let `serve` follow 500 small datasets through 300 versions with 8,192 open files; OPTIONS=--help lists the options; HOLLOWCAST_PROGRAM may name a built program
	$(if $(HOLLOWCAST_PROGRAM),,cargo build --profile examples --locked -p hollowcast-cli --bin hollowcast --no-default-features --features services)
	python3 -B scripts/many_datasets.py $(or $(HOLLOWCAST_PROGRAM),$(TARGET_DIR)/examples/hollowcast) $(OPTIONS)

.PHONY: test-age
test-age: ## Follow 20,000 versions with serve, Go, a mirror and a controller, and check that their work does not grow; needs Linux and Go; OPTIONS=--help lists the options; HOLLOWCAST_PROGRAM may name a built program
	$(if $(HOLLOWCAST_PROGRAM),,cargo build --profile examples --locked -p hollowcast-cli --bin hollowcast --no-default-features --features services,s3)
	PYTHONPATH=integration python3 -uB -m age $(or $(HOLLOWCAST_PROGRAM),$(TARGET_DIR)/examples/hollowcast) $(OPTIONS)

test-rollouts: ## Try rollouts on 200 consumers with bad data, kills and outages, and check the figures; OPTIONS=--help lists the options
	scripts/servers.sh nats-server
	cargo run --profile examples --locked -p hollowcast-rollout-trials -- $(OPTIONS)

test-small-disk: ## Follow VERSIONS=500 versions that each replace all RECORDS=1000 records, with DELTAS=rows, on disks of five times a version, in Rust, Go and Java; needs Linux and `unshare -rm`
	HOLLOWCAST_VERSIONS=$(or $(VERSIONS),500) HOLLOWCAST_RECORDS=$(or $(RECORDS),1000) HOLLOWCAST_DELTAS=$(or $(DELTAS),rows) \
		cargo test --locked --test library small_disk:: -- --ignored --nocapture
	$(if $(HOLLOWCAST_PROGRAM),,cargo build --locked -p hollowcast-cli)
	VERSIONS=$(VERSIONS) RECORDS=$(RECORDS) scripts/small-disk.sh

.PHONY: test-workbooks
test-workbooks: ## Publish workbooks of openpyxl, XlsxWriter, pandas and LibreOffice with random values from SEED=1; HOLLOWCAST_PROGRAM may name a built program
	scripts/servers.sh workbooks
	$(if $(HOLLOWCAST_PROGRAM),,cargo build --locked -p hollowcast-cli)
	PYTHONPATH=$(SERVERS)/workbooks python3 -B scripts/workbooks.py $(or $(HOLLOWCAST_PROGRAM),$(TARGET_DIR)/debug/hollowcast) $(or $(SEED),1)

.PHONY: test-kubernetes test-compose
test-kubernetes: ## Try the chart on a node of its own, under load and with bad versions; needs root; PARTS="page fleet kv" chooses parts; see docs/internals/cluster.md
	integration/cluster/trial.sh kubernetes $(PARTS)

test-compose: ## Try docker-compose.yml on a Docker engine of its own; needs root; see docs/internals/cluster.md
	integration/cluster/trial.sh compose

test-upgrade: ## Run producers, consumers and commands of an older commit beside today's; RELEASES=4829b6dd chooses commits
	scripts/upgrade.sh $(RELEASES)

simulate: ## Run all parts under faults on simulated time, for REFRESHES=1000000; SEED=7 prints the trace of one run
	HOLLOWCAST_SIMULATION_REFRESHES=$(or $(REFRESHES),1000000) $(if $(SEED),HOLLOWCAST_SIMULATION_SEED=$(SEED)) \
		cargo test --profile examples --locked -p hollowcast --test simulation -- --nocapture $(if $(SEED),all_checks_hold)

simulate-bugs: ## Plant known bugs in a copy, and expect the simulation to find each; BUGS=r03-no-fencing chooses them
	scripts/planted-bugs.sh $(BUGS)

fuzz: ## Feed hostile bytes to all parsers for MINUTES=15; TARGETS="csv http" chooses them
	RUSTC_WORKSPACE_WRAPPER="$(CURDIR)/fuzz/instrument.sh" cargo build --locked --workspace --features hollowcast-fuzz/libfuzzer --example fuzz
	MINUTES=$(MINUTES) scripts/fuzz.sh $(TARGETS)

.PHONY: fuzz-readers
fuzz-readers: ## Feed damaged packed rows to the decoder of Go for MINUTES=5, and to that of Java for ROUNDS=100000 from SEED=1
	go -C bindings/go test -run - -fuzz FuzzPackedSection -fuzztime $(or $(MINUTES),5)m -fuzzminimizetime 10x .
	mvn -B -q -f bindings/java test -Dtest='PackedTest#damage*' -Drounds=$(or $(ROUNDS),100000) -Dseed=$(or $(SEED),1)

miri: ## Test the unsafe code of the library under Miri; needs `rustup toolchain install nightly -c miri,rust-src`
	PROPTEST_CASES=$(or $(CASES),32) MIRIFLAGS="-Zmiri-disable-isolation -Zmiri-strict-provenance" \
		cargo +nightly miri test --locked -p hollowcast --lib segment::

soak: ## Kill producers, readers, bus and store for ten minutes while records are published and looked up; OPTIONS=--help lists the options
	scripts/servers.sh versitygw nats-server
	cargo build --profile examples --locked -p hollowcast-cli --bin hollowcast -p hollowcast-integration --bin soak
	$(TARGET_DIR)/examples/soak $(OPTIONS)

bench: ## Run the benchmarks; RECORDS=5000000 sets the size of the dataset
	cargo bench --locked -p hollowcast-benches --bench dataset -- --records $(or $(RECORDS),1000000)
	cargo bench --locked -p hollowcast-cli --no-default-features --bench commands -- $(or $(RECORDS),1000000)

bench-fleet: ## Measure 50 consumers and cold starts on an S3 server and NATS; OPTIONS=--help lists the options
	scripts/servers.sh versitygw nats-server
	cargo build --profile examples --locked -p hollowcast-integration --bin bench-fleet
	$(TARGET_DIR)/examples/bench-fleet $(OPTIONS)

.PHONY: test-debezium bench-kafka
test-debezium: ## Carry the history SEED=1 from PostgreSQL through a real Debezium, and compare; HOLLOWCAST_PROGRAM may name a built program
	scripts/servers.sh kafka debezium postgres
	cargo build --profile examples --locked -p hollowcast-kafka-trials --features programs $(if $(HOLLOWCAST_PROGRAM),,-p hollowcast-cli)
	$(TARGET_DIR)/examples/test-debezium --seed $(or $(SEED),1)

bench-kafka: ## Replay MESSAGES=1000000 Kafka messages, also with kills, next to a plain consumer and `publish`, and compare the CPU time of JSON, Avro and Protobuf; ONLY=replay or ONLY=formats chooses a part; HOLLOWCAST_PROGRAM may name a built program
	scripts/servers.sh kafka protobuf
	$(if $(HOLLOWCAST_PROGRAM),,cargo build --release --locked -p hollowcast-cli)
	cargo run --profile examples --locked -p hollowcast-kafka-trials --features programs --bin bench-kafka -- --program $(or $(HOLLOWCAST_PROGRAM),$(TARGET_DIR)/release/hollowcast) --messages $(or $(MESSAGES),1000000) $(if $(ONLY),--only $(ONLY))

.PHONY: bench-packed-host
bench-packed-host: ## Compare what a packed and a plain host spend on following versions; needs Linux; OPTIONS=--help lists the options; HOLLOWCAST_PROGRAM may name a built program
	$(if $(HOLLOWCAST_PROGRAM),,cargo build --release --locked -p hollowcast-cli)
	python3 -uB scripts/packed_host.py $(or $(HOLLOWCAST_PROGRAM),$(TARGET_DIR)/release/hollowcast) $(OPTIONS)

bench-http: ## Measure what a lookup over HTTP costs, next to a constant from axum
	cargo bench --profile examples --locked -p hollowcast-service --bench lookup

bench-indexes: ## Measure refreshes, searches and starts with indexes; RECORDS=5000000 sets the size of the dataset
	cargo bench --profile examples --locked -p hollowcast-benches --bench indexes -- $(RECORDS)

bench-periods: ## Measure the price of a product on a day, beside a sorted index and SQLite; PRODUCTS=100000 sets the size
	cargo run --release --locked -p hollowcast-rivals --example periods -- $(PRODUCTS)

bench-python: PROFILE = examples
bench-python: wheel ## Measure lookups in Python beside json.loads, and to_arrow() beside Parquet; RECORDS=5000000 sets the size of the dataset
	scripts/servers.sh pytest
	python3 -m venv --clear target/venv
	target/venv/bin/pip install --quiet --no-index target/wheels/*.whl
	PYTHONPATH=$(SERVERS)/pytest target/venv/bin/python bindings/python/benches/movies.py $(RECORDS)

bench-sizes: ## Measure many types, records, versions and log entries, and large records, beside a tenth of each; CASES="types versions" chooses them, CASES=movies runs 60 M movies, CASES=parts counts what one part of 16 fetches of 1 GB
	cargo bench --locked -p hollowcast-benches --bench sizes -- $(CASES)

bench-uploads: ## Count the bytes that 2,000 small versions upload with a snapshot every 32 and every 128 versions; RECORDS=1000000
	cargo bench --profile examples --locked -p hollowcast-benches --bench sizes -- --uploads $(or $(RECORDS),1000000)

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

chaos: kv-programs ## Check the key-value store under faults for MINUTES=30; SEED=1 chooses them, OPTIONS=--help lists the options
	scripts/servers.sh porcupine
	$(TARGET_DIR)/examples/kv-trials chaos $(if $(MINUTES),--minutes $(MINUTES)) $(if $(SEED),--seed $(SEED)) $(OPTIONS)

test-kv-upgrade: kv-programs ## Upgrade a key-value cluster node by node under load; OLDER names the earlier hollowcast-kv
	$(TARGET_DIR)/examples/kv-trials upgrade $(OLDER)

kv-bench: ## Measure the key-value store; PARTS="etcd feed" chooses parts, OPTIONS=--help lists them
	cargo build --release $(KV_BUILD) --bins
	$(if $(filter etcd,$(or $(PARTS),etcd)),scripts/servers.sh etcd)
	$(if $(filter feed,$(or $(PARTS),feed)),scripts/servers.sh nats-server)
	$(TARGET_DIR)/release/kv-trials bench $(PARTS) $(OPTIONS)

clean: ## Remove all build output
	cargo clean
