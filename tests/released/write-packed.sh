#!/usr/bin/env bash
# write-packed.sh PROGRAM FOLDER: lets a `hollowcast` write FOLDER/packed, a dataset with a packed snapshot, a
# remembered --omit and a stored --max-removed. FOLDER/packed-state.tar.gz is the state directory of a host that
# started from that snapshot and then followed a delta. FOLDER/unchecked-state.tar.gz is that of `serve`, with its
# check notes but without seals, as if it had ended before the check of the snapshot did.
set -euo pipefail
# shellcheck source=tests/released/fixed-host.sh
source "$(dirname "$0")/fixed-host.sh"
program=$(realpath "$1") folder=$(realpath -m "$2")
cd "$(dirname "$0")/inputs"
[ ! -e "$folder/packed" ] || { echo "$folder/packed exists, and released data never changes" >&2; exit 1; }

run() { env -i USER=tests HOLLOWCAST_STATE_DIR="$work/${host:-writer}" "$program" "$1" "$work/packed" "${@:2}"; }

run publish Product-1.jsonl --type Product --key id --packed --omit price
run rules --max-removed 5
# The host must live until it has checked and sealed the snapshot in the background.
host=state run watch --packed --poll 100ms --until 2 &
sleep 10
run publish Product-2.jsonl
wait $!
env -i USER=tests timeout 10 "$program" serve "$work/packed" --state-dir "$work/unchecked" --listen 127.0.0.1:0 || [ $? = 124 ]
find "$work/unchecked" -name '*.seal' -delete
# The report of `serve` would soon count as a silent consumer.
rm -rf "$work/packed/fleet"

# The reserve only keeps space on the disk, and is never read.
rm -rf "$work/packed/reserve"
mkdir -p "$folder"
mv "$work/packed" "$folder"
tar --create --gzip --owner=0 --group=0 --numeric-owner --file "$folder/packed-state.tar.gz" -C "$work/state" .
tar --create --gzip --owner=0 --group=0 --numeric-owner --file "$folder/unchecked-state.tar.gz" -C "$work/unchecked" .
