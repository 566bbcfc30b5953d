#!/usr/bin/env bash
# write-code.sh PROGRAM FOLDER: lets a `hollowcast` generate Go, Java and TypeScript into FOLDER/code, for the datasets and
# programs of integration/corpus/accessors.
set -euo pipefail
program=$(realpath "$1") code=$(realpath -m "$2/code")
accessors=$(realpath "$(dirname "$0")/../../integration/corpus/accessors")
[ ! -e "$code" ] || { echo "$code exists, and released code never changes" >&2; exit 1; }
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
