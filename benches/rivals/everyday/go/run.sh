#!/usr/bin/env bash
# Measures the everyday reads in Go, and prints a line for each read, reader and round.
#   run.sh BUILD_FOLDER DATA_FOLDER...
# ROUNDS is the number of rounds. ONLY is a regular expression for a read and its reader, such as "three packed".
set -euo pipefail
mkdir -p "$1"
build=$(realpath "$1")
shift
go -C "$(dirname "$0")" build -buildvcs=false -o "$build/everyday-go" . >&2
for data in "$@"; do
    "$build/everyday-go" "$build" "$(realpath "$data")"
done
