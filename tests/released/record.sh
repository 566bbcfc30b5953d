#!/usr/bin/env bash
# record.sh PROGRAMS RELEASE SAMPLE...: lets `hollowcast` and `hollowcast-kv` in the folder PROGRAMS write samples to the
# folder of a release. Each function `write_SAMPLE` below writes one, from the files in inputs/.
set -euo pipefail
[ $# -ge 3 ] || { echo "usage: record.sh PROGRAMS RELEASE SAMPLE..., such as: record.sh target/debug 0.3.0 packed" >&2 && exit 2; }
programs=$(realpath "$1")
cd "$(dirname "$0")/inputs"
folder=$(realpath -m "../$2")
# An announcement names the path of its dataset, so samples are written outside of the checkout.
work=$(mktemp -d)
trap 'jobs -p | xargs -r kill; rm -rf "$work"' EXIT
# Log entries name their user and host.
hollowcast=(env -i USER=tests HOLLOWCAST_HOST=release "HOLLOWCAST_STATE_DIR=$work/state" "$programs/hollowcast")

# run VERB ARGUMENT...: runs a command on the dataset of the sample.
run() {
    # shellcheck disable=SC2086 # A verb may have two words.
    "${hollowcast[@]}" $1 "$dataset" "${@:2}"
}

publish() {
    run publish "Product=Product-$1.jsonl" "Sale=Sale-$1.jsonl" --tag "input=$1" "${@:2}"
}

three_versions_and_a_pin() {
    publish 1 --key Product=id --key Sale=shop,day
    publish 2
    run snapshot
    run pin 1
    publish 3
    run unpin 3
}

write_pinned() {
    three_versions_and_a_pin
    publish 4
    run pin 3
}

write_rollout() {
    three_versions_and_a_pin
    run "rollout policy" --plan canary:1h,10%:1h,100%
    publish 4
}

# The private key is deleted afterwards.
write_signed() {
    openssl genpkey -algorithm ed25519 -out "$work/release.pem"
    run sign --adopt --signing-key "$work/release.pem" >"$new/trust.toml"
    local keys=(--signing-key "$work/release.pem" --trust "$new/trust.toml")
    publish 1 --key Product=id --key Sale=shop,day --deltas fields --parts 4 "${keys[@]}"
    for version in 2 3 4; do publish "$version" "${keys[@]}"; done
}

write_networks() {
    run publish Network-1.csv --type Network --key net --column net=network --column gateway=ip --packed=false
    run rules --require 'weight>0' --unique site
    run publish Network-2.csv
    run mirror "$work/west/networks"
    mv "$work/west/networks" "$new/mirror"
}

write_periods() {
    run publish Period-1.jsonl --declare Period-1.txt
    run rules --no-overlap sku,from,to:exclusive
    run publish Period-2.jsonl --declare Period-2.txt --allow-missing
}

write_packed() {
    run publish Product-1.jsonl --type Product --key id --packed --omit price
    run rules --max-removed 5
    run publish Product-2.jsonl
}

# Version 3 repeats version 1, and holds version 4.
write_held() {
    run publish Brand=Brand.csv Offer=Offer-1.csv --key Brand=id --key Offer=id --reference Offer.brand=Brand --no-dangling
    run retain --max-age 36500d
    run publish Brand=Brand.csv Offer=Offer-2.csv --no-dangling
    run rollback 1
    run publish Brand=Brand.csv Offer=Offer-2.csv --no-dangling || [ $? = 13 ]
}

# Each service is killed, because it would remove or replace its object in an orderly end.
write_operated() {
    local listen=--listen=127.0.0.1:0
    kill_after() { timeout --foreground --signal KILL "$@" || [ $? = 137 ]; }
    printf 'dataset = "%s"\nhttp.listen = "127.0.0.1:0"\n[source]\nfiles = ["Product-1.jsonl"]\ntype = "Product"\nkey = ["id"]\n' \
        "$dataset" >"$work/produce.toml"
    kill_after 5 "${hollowcast[@]}" produce --config "$work/produce.toml"
    run publish Product-2.jsonl --take-over --plan canary:1h,100%
    kill_after 5 "${hollowcast[@]}" serve "$dataset" --ring canary "$listen"
    kill_after 5 "${hollowcast[@]}" rollout run "$dataset" "$listen"
    run publish Product-3.jsonl --require 'id<0' || [ $? = 3 ]
}

write_kv() {
    "$programs/hollowcast-kv" serve --config ../node.toml --data "$work/data" &
    local node=$!
    kv() { "$programs/hollowcast-kv" "$@" --cluster 127.0.0.1:7433 --timeout 60s; }
    for _ in $(seq 60); do kv status >/dev/null 2>&1 && break; sleep 1; done
    kv namespace create products --like Product-1.jsonl --type Product --key id
    kv load -n products Product-1.jsonl
    kv namespace create files --bytes
    kv set -n files sales --file Sale-1.jsonl
    for number in $(seq 20); do kv set "key-$number" old; done
    for number in $(seq 10); do kv set "key-$number" "value $number"; done
    for number in $(seq 11 20); do kv delete "key-$number"; done
    kill "$node"
    wait "$node"
    # A journal is a sparse file of 64 MiB.
    tar --create --gzip --sparse --owner=0 --group=0 --numeric-owner --file "$new/kv.tar.gz" -C "$work" data
}

new=$work/release
mkdir "$new"
for sample in "${@:3}"; do
    declare -F "write_$sample" >/dev/null || { echo "there is no sample '$sample'; add write_$sample to $0" >&2 && exit 2; }
    ! compgen -G "$folder/$sample*" || { echo "this sample exists, and released data never changes" >&2 && exit 1; }
    dataset=$new/$sample
    "write_$sample"
done
# The reserve only keeps space on the disk, and is never read.
rm -rf "$new"/*/reserve
mkdir -p "$folder"
mv "$new"/* "$folder"
