#!/usr/bin/env bash
# Measures everyday reads in Node.js. Usage: run.sh BUILD_FOLDER DATA_FOLDER...
# HOLLOWCAST_ADDON names the built addon. ROUNDS sets the rounds, and ONLY is a pattern such as "three packed".
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$1"
build=$(realpath "$1")
shift

if [ ! -d "$build/node_modules/lmdb" ]; then
    npm install --prefix "$build" --silent --no-audit lmdb@3.5.12 >&2
fi
for folder in "$@"; do
    NODE_PATH=$build/node_modules node "$here/everyday.js" "$build" "$folder"
done
