#!/usr/bin/env bash
# Records a view with packed rows, its files and its records in a new folder: sample-packed.sh FOLDER.
# The folder sample-packed/ has format 1 of packed sections, and must never change. TMPDIR must be on a disk.
set -euo pipefail
mkdir "$1"
sample=$(realpath "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
hollowcast=${HOLLOWCAST_PROGRAM:-hollowcast}

cat >schema.capnp <<'END'
@0xd1c0a5e5b1a2c3d6;
using H = import "/hollowcast.capnp";
struct Node { weight @0 :Int16; below @1 :List(Node); }
struct Maker { city @0 :Text; }
struct Item $H.key(["id"]) {
  id @0 :Int64;
  price @1 :Float64;
  name @2 :Text;
  maker @3 :Maker;
  tree @4 :Node;
  flags @5 :List(Bool);
  words @6 :List(List(Text));
  bytes @7 :Data;
  either :union { count @8 :UInt32; note @9 :Text; }
  country @10 :Text;
}
END
python3 - >"$sample/records.jsonl" <<'END'
import base64, json
def node(n):
    return {"weight": n - 3, "below": [node(k) for k in range(n)]}
for n in range(40):
    print(json.dumps({
        "id": n * n * n - 9, "price": (100 * n + 1) / 100, "name": f"teapot {n * 7919} größer" * (n % 9),
        "maker": {"city": ["Delft", "Meißen"][n % 2]}, "tree": node(n % 3), "flags": [k % 3 == 0 for k in range(n % 5)],
        "words": [[str(n)] * k for k in range(n % 3)], "bytes": base64.b64encode(bytes([n, 255, n % 2][: n % 4])).decode(),
        "either": {"count": n} if n % 2 else {"note": f"no. {n}"}, "country": ["Netherlands", "Germany"][n % 2],
    }, separators=(",", ":"), ensure_ascii=False))
END
"$hollowcast" publish data "Item=$sample/records.jsonl" --schema schema.capnp --packed=false --state-dir producer

coproc "$hollowcast" agent --stdio --state-dir state
printf '%s\n' 'hello 1' 'dataset data' 'needs packed-rows' 'packed yes' start >&"${COPROC[1]}"
while read -r verb rest; do
    case $verb in
        view) : >view.txt ;;
        folder) rest=/var/cache/hollowcast ;;
    esac
    echo "$verb${rest:+ $rest}" >>view.txt
    if [ "$verb" = end ]; then
        ! grep -q '^packed ' view.txt || break
        echo ok >&"${COPROC[1]}"
    fi
done <&"${COPROC[0]}"
cp view.txt "$sample"
(cd state && awk '$1 == "file" { print $2 }' ../view.txt | xargs cp --parents --no-preserve=mode -t "$sample")
