#!/usr/bin/env bash
# generate.sh PROGRAM: replaces generated/ with the Go, Java and TypeScript that the `hollowcast` of a release writes for
# the datasets of integration/corpus/accessors.
set -euo pipefail
program=$(realpath "$1") code=$(realpath -m "$(dirname "$0")/generated")
accessors=$(realpath "$(dirname "$0")/../corpus/accessors")
rm -rf "$code"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export HOLLOWCAST_PROGRAM=$program HOLLOWCAST_STATE_DIR=$work/state

"$accessors/publish.sh" "$accessors" 2
"$program" publish films "Item=$accessors/Film.jsonl" "Host=$accessors/Host.jsonl" --schema "$accessors/films.capnp" --allow-missing
for language in go ts; do
    "$program" generate "$language" shop --version 2 --out "$code/$language/shop"
    "$program" generate "$language" wild --out "$code/$language/wild"
    "$program" generate "$language" films --out "$code/$language/shop" --prefix Film
done
"$program" generate java shop --version 2 --out "$code/java" --package com.example.shop --jackson
"$program" generate java wild --out "$code/java" --jackson
"$program" generate java films --out "$code/java" --package com.example.shop --prefix Film
