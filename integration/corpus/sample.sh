#!/usr/bin/env bash
# Records a view with its files in a new folder: sample.sh FOLDER [PART], where PART is one of 2 parts of the sales.
# The folders sample/ and sample-part/ have format 1, and must never change.
set -euo pipefail
mkdir "$1"
sample=$(realpath "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export HOLLOWCAST_STATE_DIR=$work/producer
hollowcast=${HOLLOWCAST_PROGRAM:-hollowcast}

cat >schema.capnp <<'END'
@0xd1c0a5e5b1a2c3d5;
using H = import "/hollowcast.capnp";
struct Address { city @0 :Text; }
struct Shop $H.key(["code"]) { code @0 :Text; address @1 :Address; }
struct Sale $H.key(["id"]) {
  id @0 :Int64;
  shop @1 :Text $H.references("Shop");
  at @2 :Text $H.logical("timestamp(ms,utc)");
  took @3 :Int64 $H.logical("duration(ms)");
}
END
echo '{"code":"K","address":{"city":"Köln"}}' >shops.jsonl
printf 'id,shop,at,took\n1,K,2026-03-04T05:06:07Z,1500\n2,K,2026-03-04T05:06:07.250Z,1\n3,K,2026-03-04T05:06:07.100Z,2\n' >1.csv
printf 'id,shop,at,took\n1,K,2026-03-04T05:06:07Z,1500\n4,K,2026-03-04T05:06:07.500Z,3\n3,K,2026-03-04T05:06:08Z,2\n' >2.csv
"$hollowcast" publish data Shop=shops.jsonl Sale=1.csv --schema schema.capnp --packed=false ${2:+--parts 2}
"$hollowcast" publish data Sale=2.csv --tag 'made by=sample.sh'

coproc "$hollowcast" agent --stdio --state-dir state
printf '%s\n' 'hello 1' 'dataset data' 'packed no' 'index by_time sorted Sale at' ${2:+'needs partial-types' "range $2 2 Sale"} start >&"${COPROC[1]}"
while read -r verb rest; do
    case $verb in
        folder) rest=/var/cache/hollowcast ;;
        file) (cd state && cp --parents --no-preserve=mode "${rest% *}" "$sample") ;;
    esac
    echo "$verb${rest:+ $rest}" >>"$sample/view.txt"
    [ "$verb" != end ] || break
done <&"${COPROC[0]}"
