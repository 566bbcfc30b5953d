#!/usr/bin/env bash
# manual.sh [PART...]: checks that programs which follow the manual of the last release work with today's build.
# The parts are names, commands, go, java, node, python and rust. Without arguments, it checks all of them.
# shellcheck disable=SC2317 # The parts are called by their names.
set -euo pipefail
cd "$(dirname "$0")/../.."
root=$PWD here=$PWD/integration/last-release
built=$(realpath "${CARGO_TARGET_DIR:-target}")/debug
tools=$(realpath -m "${HOLLOWCAST_SERVERS:-target/servers}")
suffix=so
if [ "$(uname)" = Darwin ]; then suffix=dylib; fi

check_names() {
    python3 -B scripts/build_reference.py --check "$built"
    python3 -B "$here/names.py" "$manual"
}

check_commands() {
    cargo test --locked --workspace --test cli last_manual:: -- --ignored
}

check_go() {
    go -C "$manual/bindings/go" test -vet=off -run 'TestTheReadme|TestTheProducerInTheReference' .
    cd "$manual/generated/go"
    printf 'module generated\ngo 1.27\nrequire hollowcast v0.0.0\nreplace hollowcast => ../../bindings/go\n' >go.mod
    go build ./...
}

check_java() {
    # Maven ends before optimised code would pay.
    export MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS:-}"
    cd "$manual/bindings/java"
    find src/test -type f ! -name Fixture.java ! -name ReadmeIT.java -delete
    mvn -B -q integration-test
    mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies \
        -f "$root/integration/corpus/accessors/jackson.xml" -DoutputDirectory="$PWD/lib" -DmarkersDirectory="$PWD/markers"
    find "$manual/generated/java" -name '*.java' -exec javac -proc:none -cp 'target/classes:lib/*' -d generated {} +
}

check_node() {
    export HOLLOWCAST_ADDON=$built/libhollowcast_node.$suffix
    cd "$manual"
    node --test --test-reporter spec --test-name-pattern 'README|docs/' bindings/node/test/{readme,intervals}.test.mjs
    mkdir node_modules
    ln -s ../bindings/node node_modules/hollowcast
    "$tools/eslint/node_modules/.bin/tsc" --noEmit --strict --skipLibCheck --module node16 --target es2023 \
        --lib es2023,esnext.disposable --typeRoots "$tools/eslint/node_modules/@types" --types node generated/ts/*/*.ts
}

check_python() {
    cd "$manual/bindings/python"
    ln -s "$built/libhollowcast_python.$suffix" hollowcast/_native.abi3.so
    PYTHONPATH=$PWD:$tools/pytest PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 COMMAND_LINE=$HOLLOWCAST_PROGRAM \
        python3 -m pytest --quiet tests/test_{documents,services}.py -k 'real_results or service_of_the_readme'
}

# Both projects choose their own features, so Cargo builds the library again for each.
check_rust() {
    cargo test --locked --workspace --test new_project
    mkdir -p "$manual/service/src"
    cd "$manual/service"
    first_block() { awk -v fence="\`\`\`$1" 'inside && /^```/ { exit } inside; $0 == fence { inside = 1 }' ../docs/rust.md; }
    first_block rust >src/main.rs
    printf '[package]\nname = "service"\nedition = "2024"\n[profile.dev]\ndebug = false\nlto = "off"\n' >Cargo.toml
    first_block toml | sed -E "/^hollowcast /s|git = \"[^\"]*\"|path = \"$root\"|; s|git = \"[^\"]*\"|path = \"$root/records\"|" >>Cargo.toml
    cp "$root/Cargo.lock" .
    cargo test --quiet --target-dir "$built/.."
}

[ $# -gt 0 ] || set -- names commands go java node python rust
for part; do
    declare -F "check_$part" >/dev/null || { echo "there is no part '$part'; the first lines of $0 list them" >&2 && exit 2; }
done
cargo build --quiet --locked --workspace --lib --test cli --test program --test python --test addon
manual=$(mktemp -d)
trap 'rm -rf "$manual"' EXIT
python3 -B "$here/unpack.py" "$manual"
export HOLLOWCAST_LAST_MANUAL=$manual HOLLOWCAST_PROGRAM=$built/hollowcast HOLLOWCAST_STATE_DIR=$manual/state

failed=""
for part; do
    echo "-- the last release's manual: $part"
    # As a background job, a part ends at its first failure, and the next part still runs.
    "check_$part" &
    wait $! || failed+=" $part"
done
if [ -n "$failed" ]; then
    echo "error: the manual of the last release fails in:$failed. Restore what it shows, or see integration/last-release/README.md" >&2
    exit 1
fi
