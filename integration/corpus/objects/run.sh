#!/usr/bin/env bash
# run.sh BUILD_FOLDER: Rust, Go, Java and Python each publish seeded objects in one time zone, and all four read them back in another.
# BUILD_FOLDER has the program hollowcast, the extension for Python and the example `objects`. SEEDS sets the number of seeds for each time zone.
set -euo pipefail
built=$(realpath "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export HOLLOWCAST_PROGRAM=${HOLLOWCAST_PROGRAM:-$built/hollowcast} XDG_CACHE_HOME
PATH=$(dirname "$HOLLOWCAST_PROGRAM"):$PATH

ln -s "$built/examples/objects" "$work/rust"
for language in go java; do "$(dirname "$0")/$language/build.sh" "$work"; done
"$(dirname "$0")/python/build.sh" "$work" "$built"

XDG_CACHE_HOME=$work/cache
zones=(Asia/Kathmandu America/Los_Angeles)
result=0
for seed in $(seq $((2 * ${SEEDS:-2}))); do
    for writer in rust go java python; do
        TZ=${zones[seed % 2]} "$work/$writer" publish "$work/$writer-$seed" "$seed"
        for reader in rust go java python; do
            verdict=equal
            TZ=${zones[1 - seed % 2]} "$work/$reader" check "$work/$writer-$seed" "$seed" || verdict=DIFFERENT result=1
            echo "seed $seed, from $writer to $reader: $verdict"
        done
    done
done
exit "$result"
