#!/usr/bin/env bash
# write-networks.sh PROGRAM FOLDER: lets a `hollowcast` write FOLDER/networks, a dataset with IP addresses and stored rules, and
# its mirror FOLDER/mirror. FOLDER/state.tar.gz is the state directory of a host that has followed it with packed rows.
set -euo pipefail
# shellcheck source=tests/released/fixed-host.sh
source "$(dirname "$0")/fixed-host.sh"
program=$(realpath "$1") folder=$(realpath -m "$2")
cd "$(dirname "$0")/inputs"
[ ! -e "$folder/networks" ] || { echo "$folder/networks exists, and released data never changes" >&2; exit 1; }

run() { env -i USER=tests HOLLOWCAST_STATE_DIR="$work/${host:-writer}" "$program" "$1" "$work/networks" "${@:2}"; }

run publish Network-1.csv --type Network --key net --column net=network --column gateway=ip --packed=false
run rules --require 'weight>0' --unique site
host=state run watch --packed --until 1
run publish Network-2.csv
host=state run watch --packed --until 2
run mirror "$work/west/networks"

# The reserve only keeps space on the disk, and is never read.
rm -rf "$work"/{.,west}/networks/reserve
mkdir -p "$folder"
mv "$work/networks" "$folder"
mv "$work/west/networks" "$folder/mirror"
tar --create --gzip --owner=0 --group=0 --numeric-owner --file "$folder/state.tar.gz" -C "$work/state" .
