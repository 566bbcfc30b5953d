#!/usr/bin/env bash
# Usage: vectors.sh BUILD_FOLDER [LANGUAGE...]
# Measures the read of a vector of 384 floats by key in java, go and python, or in the given ones, and prints a table.
# HOLLOWCAST_PROGRAM names the program, and HOLLOWCAST_EXTENSION Python's extension. ROUNDS sets the number of rounds.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$1"
build=$(realpath "$1")
shift
[ $# -gt 0 ] || set -- java go python
HOLLOWCAST_PROGRAM=$(realpath "${HOLLOWCAST_PROGRAM:?must name the built program}")
unset ONLY FORMS HOLLOWCAST_AGENT HOLLOWCAST_BUS HOLLOWCAST_PACKED

data=$build/vectors
# The keys are written last.
if [ ! -e "$data/keys.txt" ]; then
    rm -rf "$data"
    python3 -B "$here/prepare_vectors.py" "$HOLLOWCAST_PROGRAM" "$data"
fi
for language; do
    echo "vectors: $language" >&2
    "$here/$language/run.sh" "$build/$language" "$data"
done >"$build/times.tsv"
python3 -B "$here/vectors_table.py" "$build/times.tsv"
