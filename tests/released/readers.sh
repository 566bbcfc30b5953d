#!/usr/bin/env bash
# Checks that programs in Go, Java and Node.js keep working, with the program hollowcast and the addon that are built already.
#   readers.sh [go] [java] [node]   checks these languages, or all. SEEDS runs the whole corpus, with that many random schemas.
#                                   RELEASES=newest runs the programs of only the last release.
#   readers.sh --add                adds today's APIs to the lists in names/, and removes nothing
set -euo pipefail
cd "$(dirname "$0")/../.."
root=$PWD here=$PWD/tests/released
target=$(realpath "${CARGO_TARGET_DIR:-target}")
modules=$(realpath "${HOLLOWCAST_SERVERS:-target/servers}")/eslint/node_modules
suffix=so
if [ "$(uname)" = Darwin ]; then suffix=dylib; fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export HOLLOWCAST_PROGRAM=${HOLLOWCAST_PROGRAM:-$target/debug/hollowcast} HOLLOWCAST_STATE_DIR=$work/state
export HOLLOWCAST_ADDON=${HOLLOWCAST_ADDON:-$target/debug/deps/libhollowcast_node.$suffix} CGO_ENABLED=0
# These programs end before optimised code would pay.
brief=(-XX:TieredStopAtLevel=1 -XX:+UseSerialGC)

fail() {
    echo "error: $1" >&2
    exit 1
}

# api LANGUAGE: prints today's public API, with one promise on each line.
api() {
    case $1 in
        go) go -C bindings/go run "$here/api/api.go" ;;
        java) java "${brief[@]}" "$here/api/Api.java" bindings/{java,hollow-bridge}/src/main/java ;;
        node) NODE_PATH=$modules node "$here/api/api.js" "$root/bindings/node" ;;
    esac
}

keeps_api() {
    local list=tests/released/names/$1.txt
    api "$1" >"$work/api"
    if grep -vxFf "$work/api" "$list" >"$work/gone"; then
        sed 's/^/    /' "$work/gone" >&2
        fail "the lines above, of $list, are gone or changed; users rely on them, so bring them back"
    fi
    echo "$1: all $(grep -c . "$list") released lines of the API are kept"
}

# unpack RELEASE: makes `old` the bindings of a release, and `code` its generated code. Enters a folder with their datasets.
unpack() {
    local commit
    commit=$(<"$1/commit")
    git -C "$root" cat-file -e "$commit^{commit}" 2>/dev/null || fail "this clone has no commit $commit, whose readers are tested"
    mkdir "$work/$commit"
    cd "$work/$commit"
    git -C "$root" archive "$commit" bindings/{corpus,go,java} | tar -x
    old=$PWD/bindings code=$1/code
    "$root/integration/corpus/accessors/publish.sh" "$old/corpus/accessors" 2
    # The programs of 0.2.0 and later also read a second dataset, and compare Jackson's output with an export.
    local inputs=$old/corpus/accessors
    if [ -e "$inputs/films.capnp" ]; then
        "$HOLLOWCAST_PROGRAM" publish films "Item=$inputs/Film.jsonl" "Host=$inputs/Host.jsonl" --schema "$inputs/films.capnp" --allow-missing
        "$HOLLOWCAST_PROGRAM" export shop --version 2 --type Item >exported
    fi
}

# corpus READER...: compares a released reader, which starts today's agent, with today's `export`.
corpus() {
    if [ -n "${SEEDS:-}" ]; then
        python3 -B "$old/corpus/corpus.py" --seeds "$SEEDS" "$@"
    else
        python3 -B "$old/corpus/corpus.py" --only indexes "$@"
    fi
    python3 -B "$root/integration/corpus/corpus.py" --only stored_addresses "$@"
}

go_programs() {
    go -C "$old/go" build -buildvcs=false -o "$PWD/go-corpus" ./internal/corpus
    corpus "$PWD/go-corpus"
    cp -R "$code/go" code
    cp "$old/corpus/accessors/accessors_test.go" .
    for bindings in "$old" "$root/bindings"; do
        printf 'module trial\ngo 1.24\nrequire hollowcast v0.0.0\nreplace hollowcast => "%s"\n' "$bindings/go" >go.mod
        go test -vet=off -c -o trial.test .
        ./trial.test -test.skip AllocateNothing
        lookups_allocate_nothing
    done
}

# The released test counts the allocations of all goroutines, so it also sees a message from the agent that arrives meanwhile.
# A lookup that allocates would fail in every run. The releases wrote that test for plain rows.
lookups_allocate_nothing() {
    for _ in 1 2 3 4 5; do
        if HOLLOWCAST_PACKED=false ./trial.test -test.run AllocateNothing >allocations.log; then return; fi
    done
    cat allocations.log >&2
    fail "lookups with released Go code allocate"
}

# The generated code is compiled with the released reader, so today's reader must also fit its class files.
java_programs() {
    local compile=(javac "${brief[@]/#/-J}" -encoding utf8 -proc:none)
    "${compile[@]}" -d old -sourcepath "$old/java/src/test/java" "$old"/java/src/{main/java/hollowcast/*,test/java/hollowcast/Corpus}.java
    "${compile[@]}" -d today "$root"/bindings/java/src/main/java/hollowcast/*.java
    if [ -e "$old/corpus/accessors/jackson.xml" ]; then
        mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies -f "$old/corpus/accessors/jackson.xml" \
            -DoutputDirectory="$PWD/lib" -DmarkersDirectory="$PWD/markers"
    fi
    "${compile[@]}" -d generated -cp "old:lib/*" "$code"/java/{com/example/shop,tables}/*Tables.java "$old/corpus/accessors/Accessors.java"
    corpus java "${brief[@]}" -cp "$PWD/old" hollowcast.Corpus
    for reader in old today; do
        java "${brief[@]}" -cp "$reader:generated:lib/*" Accessors
    done
}

# The package for Node.js has no agent, so only the generated code is old.
node_programs() {
    mkdir -p ts/node_modules
    ln -s "$root/bindings/node" ts/node_modules/hollowcast
    cp -R "$code/ts" ts/code
    cp "$old/corpus/accessors/accessors.mts" ts
    "$modules/.bin/tsc" --strict --skipLibCheck --module node16 --target es2023 --lib es2023,esnext.disposable \
        --typeRoots "$modules/@types" --types node ts/accessors.mts
    node ts/accessors.mjs
}

[ -x "$HOLLOWCAST_PROGRAM" ] || fail "$HOLLOWCAST_PROGRAM is missing; run \`cargo build -p hollowcast-cli -p hollowcast-node\`"
[ -d "$modules/typescript" ] || fail "TypeScript is missing in $modules; run \`scripts/servers.sh eslint\`"
languages=(go java node)
if [ "$*" = --add ]; then
    for language in "${languages[@]}"; do
        api "$language" >"$work/api"
        LC_ALL=C sort -u -o "$here/names/$language.txt" "$here/names/$language.txt" "$work/api"
    done
    exit
fi

if [ $# -gt 0 ]; then languages=("$@"); fi
for language in "${languages[@]}"; do
    [[ $language =~ ^(go|java|node)$ ]] || fail "expected go, java, node, or --add alone, but found $language"
    keeps_api "$language"
done
if [ "$(git rev-parse --is-shallow-repository)" = true ]; then
    echo "warning: the released readers are NOT tested, because this clone lacks their commits; run \`git fetch --unshallow\`" >&2
    exit
fi
files=("$here"/*/commit)
if [ "${RELEASES:-}" = newest ]; then
    newest=$(cat "${files[@]}" | git rev-list --stdin --topo-order --max-count 1)
    files=("$(grep -lx "$newest" "${files[@]}")")
fi
for file in "${files[@]}"; do
    release=$(dirname "$file")
    unpack "$release"
    for language in "${languages[@]}"; do
        echo "$language: running the programs of release ${release##*/}"
        "${language}_programs"
    done
done
echo "the released APIs, readers and generated code still work"
