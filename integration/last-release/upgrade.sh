#!/usr/bin/env bash
# upgrade.sh [PART...]: runs the last release beside today's build, as during a rolling upgrade.
# The parts are commands, go, java and kv. Without arguments, it runs all of them.
# HOLLOWCAST_LAST_PROGRAMS may name a folder with `hollowcast` and `hollowcast-kv` of that release, which saves their build.
# HISTORIES chooses the histories of the corpus for Go and Java by a part of their name.
# shellcheck disable=SC2317 # The parts are called by their names.
set -euo pipefail
cd "$(dirname "$0")/../.."
commit=$(<integration/last-release/commit)
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
cache=$target/last-release/$commit
older=$(realpath -m "${HOLLOWCAST_LAST_PROGRAMS:-$cache/target/debug}")
export HOLLOWCAST_PROGRAM=$target/debug/hollowcast

upgrade_commands() {
    HOLLOWCAST_OLDER=$older/hollowcast cargo test --locked --workspace --test cli upgrades:: -- --ignored
}

# corpus READER...: compares a library of the last release, which starts today's agent, with today's `export`.
corpus() {
    python3 -B integration/corpus/corpus.py --seeds 1 --only "${HISTORIES:-}" "$@"
    python3 -B integration/corpus/corpus.py --seeds 1 --only "${HISTORIES:-}" --packed "$@"
}

upgrade_go() {
    CGO_ENABLED=0 go -C "$cache/sources/bindings/go" build -buildvcs=false -o "$cache/go-corpus" ./internal/corpus
    corpus "$cache/go-corpus"
}

upgrade_java() {
    local java=$cache/sources/bindings/java/src
    javac -proc:none -d "$cache/classes" -sourcepath "$java/test/java" \
        "$java"/main/java/hollowcast/*.java "$java/test/java/hollowcast/Corpus.java"
    corpus java -XX:TieredStopAtLevel=1 -cp "$cache/classes" hollowcast.Corpus
}

upgrade_kv() {
    "$target/debug/kv-trials" upgrade "$older/hollowcast-kv"
}

[ $# -gt 0 ] || set -- commands go java kv
for part; do
    declare -F "upgrade_$part" >/dev/null || { echo "there is no part '$part'; the first lines of $0 list them" >&2 && exit 2; }
done
git cat-file -e "$commit" || { echo "this clone lacks the commit of the last release; run \`git fetch --unshallow\`" >&2 && exit 1; }
mkdir -p "$cache/sources"
git archive "$commit" | tar -x -C "$cache/sources"
if [ -z "${HOLLOWCAST_LAST_PROGRAMS:-}" ]; then
    # These sources have their own target folder, because Cargo would take their packages for today's.
    (cd "$cache/sources" && CARGO_INCREMENTAL=0 cargo build --locked --target-dir "$cache/target" --bins \
        -p hollowcast-cli -p hollowcast-kv --no-default-features --features hollowcast-cli/services \
        --config profile.dev.package.hollowcast.opt-level=0)
fi
# Naming these tests builds today's programs with the features that the suites use.
cargo test --quiet --locked --no-run --workspace --test cli --test program --test cluster
for part; do
    echo "-- beside the last release: $part"
    "upgrade_$part"
done
