#!/usr/bin/env bash
# Follows one dataset with the five programs of examples/languages.
# These variables name what is built already, and Cargo builds the rest without optimisation: HOLLOWCAST_PROGRAM,
# HOLLOWCAST_FOLLOW (the program in Rust), HOLLOWCAST_EXTENSION (for Python) and HOLLOWCAST_ADDON (for Node.js).
set -euo pipefail
cd "$(dirname "$0")/.."
root=$PWD
examples=$root/examples/languages

for need in "python3:Python 3.15" "go:Go 1.27" "javac:a JDK 25" "node:Node.js 26"; do
    command -v "${need%%:*}" >/dev/null || { echo "${need%%:*} is missing: install ${need#*:} or newer" >&2 && exit 1; }
done

# provide VARIABLE PACKAGE FILE: exports the absolute path of a file, and notes its package if it must be built.
packages=()
provide() {
    local path=${!1:-${CARGO_TARGET_DIR:-target}/debug/$3}
    [ -n "${!1:-}" ] || packages+=(--package "$2")
    [[ $path == /* ]] || path=$root/$path
    [ -z "${!1:-}" ] || [ -f "$path" ] || { echo "$1 names $path, which is no file" >&2 && exit 1; }
    export "$1=$path"
}
suffix=so
[ "$(uname)" != Darwin ] || suffix=dylib
provide HOLLOWCAST_PROGRAM hollowcast-cli hollowcast
provide HOLLOWCAST_FOLLOW hollowcast-languages follow
provide HOLLOWCAST_EXTENSION hollowcast-python "libhollowcast_python.$suffix"
provide HOLLOWCAST_ADDON hollowcast-node "libhollowcast_node.$suffix"
[ ${#packages[@]} = 0 ] || cargo build --locked --no-default-features "${packages[@]}"

work=$(mktemp -d)
languages=()
programs=()
finish() {
    [ ${#programs[@]} = 0 ] || kill "${programs[@]}" 2>/dev/null || true
    wait 2>/dev/null
    rm -rf "$work"
}
trap finish EXIT
cd "$work"
export HOLLOWCAST_STATE_DIR=$work/state
unset HOLLOWCAST_AGENT HOLLOWCAST_BUS

echo "Compiling the programs in Go and Java."
go -C "$examples" build -buildvcs=false -o "$work/follow-go" .
javac -d classes "$root"/bindings/java/src/main/java/hollowcast/*.java "$examples/Follow.java"
mkdir hollowcast && cp "$root"/bindings/python/hollowcast/*.py hollowcast
ln -s "$HOLLOWCAST_EXTENSION" hollowcast/_native.abi3.so

# publish PRICE ARGUMENT...
publish() {
    printf 'sku,title,price\nT-1,Teapot,%s\nT-2,Kettle,35\n' "$1" >items.csv
    printf '\nThe teapot costs %s in items.csv.\n$ hollowcast publish ./data/items %s\n' "$1" "${*:2}"
    "$HOLLOWCAST_PROGRAM" publish ./data/items "${@:2}"
}

# start LANGUAGE COMMAND...
start() {
    touch "$1.out"
    "${@:2}" >"$1.out" 2>&1 &
    languages+=("$1")
    programs+=($!)
}

# Prints the line of each program for a version, and fails if one does not have it within a minute.
show() {
    local deadline=$((SECONDS + 60)) at line
    for at in "${!languages[@]}"; do
        until line=$(grep -Fx "$1" "${languages[at]}.out"); do
            if ! kill -0 "${programs[at]}" 2>/dev/null || [ $SECONDS -gt $deadline ]; then
                echo "${languages[at]} has not printed \"$1\", but:" >&2 && cat "${languages[at]}.out" >&2 && exit 1
            fi
            sleep 0.05
        done
        printf '  %-8s %s\n' "${languages[at]}" "$line"
    done
}

publish 19.5 items.csv --type Item --key sku
printf '\nFive programs start, from examples/languages. Each reads local memory:\n'
start Rust "$HOLLOWCAST_FOLLOW"
start Python env PYTHONPATH="$work" python3 -B "$examples/follow.py"
start Go ./follow-go
start Java java -cp classes Follow
start Node.js node "$examples/follow.js"
show "version 1: the teapot costs 19.5"

publish 17.25 items.csv
printf '\nThe running programs fetch only the change:\n'
show "version 2: the teapot costs 17.25"
