#!/usr/bin/env bash
# Measures everyday reads in Python. Usage: run.sh BUILD_FOLDER DATA_FOLDER...
# HOLLOWCAST_EXTENSION names the built extension. ROUNDS sets the rounds, and ONLY is a pattern such as "three packed".
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$1"
build=$(realpath "$1")
packages=$build/python-packages
shift

if [ ! -d "$packages/msgspec" ]; then
    python3 -m pip install --quiet --target "$packages" lmdb==3.1.0 msgspec==0.23.0 >&2
fi
mkdir -p "$packages/hollowcast"
cp "$here"/../../../../bindings/python/hollowcast/*.py "$packages/hollowcast"
ln -sf "$(realpath "${HOLLOWCAST_EXTENSION:?must name the built extension}")" "$packages/hollowcast/_native.abi3.so"
for folder in "$@"; do
    program=everyday.py
    if [ "$(basename "$folder")" = vectors ]; then
        program=vectors.py
        [ -d "$packages/numpy" ] || python3 -m pip install --quiet --target "$packages" numpy==2.6.0 >&2
    fi
    PYTHONPATH=$packages python3 -B "$here/$program" "$build" "$folder"
done
