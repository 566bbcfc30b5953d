#!/usr/bin/env bash
# Lints and tests the readers in other languages, with the program hollowcast and the addon that are built already.
# SEEDS sets the number of random schemas. HISTORIES chooses the histories of the corpus by a part of their name.
# RACE=false turns Go's race detector off.
set -euo pipefail
cd "$(dirname "$0")/../.."
target=$(realpath "${CARGO_TARGET_DIR:-target}")
tools=$(realpath "${HOLLOWCAST_SERVERS:-target/servers}")
export HOLLOWCAST_PROGRAM=${HOLLOWCAST_PROGRAM:-$target/debug/hollowcast}
suffix=so
if [ "$(uname)" = Darwin ]; then suffix=dylib; fi

corpus() {
    python3 -B integration/corpus/corpus.py --seeds "${SEEDS:-5}" --only "${HISTORIES:-}" "$@"
}

go_reader() {
    go -C bindings/go test ${HOLLOWCAST_SOAK:+-v} -race="${RACE:-true}" -count 1 -timeout "${HOLLOWCAST_SOAK:-}10m" ./...
    go -C bindings/go/internal/libraries test -count 1 .
    CGO_ENABLED=0 go -C bindings/go build -buildvcs=false -o "$target/go-corpus" ./internal/corpus
    corpus "$target/go-corpus"
    corpus --packed "$target/go-corpus"
    integration/corpus/accessors/run.sh go
}

java_reader() {
    # Maven ends before optimised code would pay.
    export MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS:-}"
    mvn -B -q -f bindings verify -Dhollowcast.bin="$(dirname "$HOLLOWCAST_PROGRAM")"
    local reader=(java -XX:TieredStopAtLevel=1 -cp bindings/java/target/classes:bindings/java/target/test-classes hollowcast.Corpus)
    corpus "${reader[@]}"
    corpus --packed "${reader[@]}"
    integration/corpus/accessors/run.sh java
    javac -Xlint:all -Werror -cp bindings/java/target/classes -d "$target/languages" examples/languages/Follow.java integration/settings/Probe.java
    javac -Xlint:all -Werror -cp bindings/java/target/classes -d "$target/languages" integration/names/Probe.java
}

node_reader() {
    local modules=$tools/eslint/node_modules
    export HOLLOWCAST_ADDON=${HOLLOWCAST_ADDON:-$target/debug/libhollowcast_node.$suffix} HOLLOWCAST_SERVERS=$tools
    (cd bindings/node && NODE_PATH=$modules "$modules/.bin/eslint" --max-warnings 0)
    "$modules/.bin/tsc" --project bindings/node --typeRoots "$modules/@types"
    # A soak takes as long as it was asked to.
    local limit=--test-timeout=600000
    if [ -n "${HOLLOWCAST_SOAK:-}" ]; then limit=--test-timeout=0; fi
    node --test "$limit" --test-reporter spec bindings/node/test/*.test.mjs
    corpus node bindings/node/test/corpus.mjs
    corpus --packed node bindings/node/test/corpus.mjs
    integration/corpus/accessors/run.sh ts
    NODE_PATH=$modules "$modules/.bin/eslint" --config bindings/node/eslint.config.js examples/languages integration/settings integration/columns integration/names integration/corpus/probes benches/rivals/everyday
}

python_reader() {
    ln -sf "${HOLLOWCAST_EXTENSION:-$target/debug/libhollowcast_python.$suffix}" bindings/python/hollowcast/_native.abi3.so
    local reader=(env PYTHONPATH=bindings/python python3 -B bindings/python/tests/corpus_reader.py)
    corpus "${reader[@]}"
    corpus --packed "${reader[@]}"
}

go_reader &
go=$!
java_reader &
java=$!
node_reader &
node=$!
result=0
wait "$go" || result=1
wait "$java" || result=1
wait "$node" || result=1
# In a short run, the suite `python` has its own choice of histories.
if [ -z "${HISTORIES:-}" ]; then python_reader; fi
exit "$result"
