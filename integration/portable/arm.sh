#!/usr/bin/env bash
# The programs for x86-64 and for Arm each publish the airports, and read both datasets, plain and packed. That for Arm
# runs under QEMU, with pages of 4 and 64 KiB. Needs Linux on x86-64, curl, ip, and a QEMU before 9.0 for the large pages.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=integration/portable/common.sh
. integration/portable/common.sh

if [ "${1:-}" != --isolated ]; then
    [ "$host" = linux-x86_64 ] || fail "this trial runs only on Linux with x86-64"
    scripts/servers.sh qemu
    for_x86=$(static_program x86_64 "${HOLLOWCAST_PROGRAM:-}")
    for_arm=$(static_program aarch64 "${HOLLOWCAST_ARM_PROGRAM:-}")
    isolate "$for_x86" "$for_arm"
    exit
fi
for_x86=$2 for_arm=$3 qemu=$tools/qemu/qemu-aarch64-static port=8080

x86() { "$for_x86" "$@"; }
arm_4k() { "$qemu" "$for_arm" "$@"; }
arm_64k() { "$qemu" -p 65536 "$for_arm" "$@"; }

# compare READER WRITER: `export` never reads packed rows, so all records are also looked up in `serve --packed`.
compare() {
    local -x HOLLOWCAST_STATE_DIR=$work/state-$1-$2
    local address=127.0.0.1:$((++port)) keys
    "$1" export "$2/airports" --sorted | cmp - expected.jsonl
    "$1" watch "$2/airports" --packed --until 2
    "$1" serve "$2/airports" --packed --listen "$address" >"serve-$port.log" 2>&1 &
    await is_packed "$address"
    for keys in keys-*; do
        curl --silent --show-error --fail --header content-type:application/json --data "[$(paste -sd , "$keys")]" \
            "http://$address/api/airports/Airport" && echo
    done | sed 's/^\[//; s/\]$//; s/},{/}\n{/g' | cmp - expected.jsonl
    echo "== $1 reads the $(wc -l <expected.jsonl) records that $2 has published, plain and packed"
}

is_packed() {
    curl --fail --max-time 10 "http://$1/metrics" | grep -E '^hollowcast_dataset_packed.* 1$'
}

cd "$work"
ip link set lo up
[[ $("$qemu" --version) =~ version\ [0-8]\. ]] || fail "QEMU 9.0 and later cannot imitate large pages; use an older one, as Debian 12 has"
# A snapshot and a delta. One writer packs its snapshot, and hosts pack that of the other.
for writer in x86 arm_64k; do
    if [ $writer = x86 ]; then packs=false; else packs=true; fi
    for release in 01 02; do
        $writer publish $writer/airports "$root/cli/airports/$release.csv.zst" --type Airport --key icao \
            --packed=$packs --state-dir state-$writer
    done
done
x86 export x86/airports --sorted --state-dir state-x86 >expected.jsonl
# cli/airports/README.md has the count.
[ "$(wc -l <expected.jsonl)" = 28258 ] || fail "the export lacks records"
sed -E 's/.*"icao":("[^"]*").*/\1/' expected.jsonl | split --lines 1000 - keys-

compare x86 arm_64k
compare arm_4k x86
compare arm_64k x86
