#!/usr/bin/env bash
# Runs the demo or the benchmark on a Spark in local mode: scripts/spark.sh demo, or scripts/spark.sh bench RECORDS.
# HOLLOWCAST_EXTENSION (for Python) and HOLLOWCAST_PROGRAM name what is built already, and Cargo builds the rest.
set -euo pipefail
cd "$(dirname "$0")/.."
case ${1:-} in
    demo) script=examples/parts_from_spark.py profile=examples ;;
    bench) script=benches/on_spark.py profile=release ;;
    *) echo "usage: scripts/spark.sh demo | bench RECORDS" >&2 && exit 2 ;;
esac
scripts/servers.sh pytest spark
servers=$(realpath "${HOLLOWCAST_SERVERS:-target/servers}")

built=${CARGO_TARGET_DIR:-target}/$profile
suffix=so
[ "$(uname)" != Darwin ] || suffix=dylib
packages=()
[ -n "${HOLLOWCAST_EXTENSION:-}" ] || packages+=(--package hollowcast-python)
[ -n "${HOLLOWCAST_PROGRAM:-}" ] || [ "$1" = demo ] || packages+=(--package hollowcast-cli)
[ ${#packages[@]} = 0 ] || cargo build --profile "$profile" --locked --no-default-features "${packages[@]}"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/hollowcast"
cp bindings/python/hollowcast/*.py "$work/hollowcast"
cp "${HOLLOWCAST_EXTENSION:-$built/libhollowcast_python.$suffix}" "$work/hollowcast/_native.abi3.so"
[ "$1" = demo ] || COMMAND_LINE=$(realpath "${HOLLOWCAST_PROGRAM:-$built/hollowcast}")

export COMMAND_LINE PYTHONPATH=$work:$servers/spark:$servers/pytest HOLLOWCAST_STATE_DIR=$work/state
script=$PWD/bindings/python/$script
cd "$work"
python3 "$script" "${@:2}"
