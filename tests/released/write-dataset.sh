#!/usr/bin/env bash
# write-dataset.sh PROGRAM FOLDER pinned|rollout|signed: lets a `hollowcast` write versions 1 to 4 of inputs/ to a new dataset.
# The first two leave everyone at version 3: by a pin (log format 1), or by a rollout that has reached the ring canary (log format 2).
# The signed one has patches and four parts. Its trust file is FOLDER/trust.toml, and its private key is deleted.
set -euo pipefail

# Log entries name their host and user.
if [ "$(hostname)" != release ]; then
    exec unshare --map-root-user --uts bash -c 'hostname release && exec "$@"' - "$0" "$@"
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
program=$(realpath "$1") folder=$(realpath -m "$2")
# An announcement names the path of its dataset, so that is written outside of the checkout.
dataset=$work/$3
cd "$(dirname "$0")/inputs"

run() { env -i USER=tests HOLLOWCAST_STATE_DIR="$work/state" "$program" "$@"; }
publish() { run publish "$dataset" "Product=Product-$1.jsonl" "Sale=Sale-$1.jsonl" --tag "input=$1" "${@:2}"; }

[ ! -e "$folder/$3" ] || { echo "$folder/$3 exists, and released data never changes" >&2; exit 1; }
mkdir -p "$folder"
if [ "$3" = signed ]; then
    openssl genpkey -algorithm ed25519 -out "$work/release.pem"
    run sign "$dataset" --adopt --signing-key "$work/release.pem" >"$folder/trust.toml"
    keys=(--signing-key "$work/release.pem" --trust "$folder/trust.toml")
    publish 1 --key Product=id --key Sale=shop,day --deltas fields --parts 4 "${keys[@]}"
    for version in 2 3 4; do publish "$version" "${keys[@]}"; done
else
    publish 1 --key Product=id --key Sale=shop,day
    publish 2
    run snapshot "$dataset"
    run pin "$dataset" 1
    publish 3
    run unpin "$dataset"
    if [ "$3" = rollout ]; then
        run rollout policy "$dataset" --plan canary:1h,10%:1h,100%
        publish 4
    else
        publish 4
        run pin "$dataset" 3
    fi
fi
# The reserve only keeps space on the disk, and is never read.
rm -rf "$dataset/reserve"
mv "$dataset" "$folder"
