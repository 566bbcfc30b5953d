#!/usr/bin/env bash
# publish.sh INPUTS [LONG_NAMES]: lets HOLLOWCAST_PROGRAM publish the datasets `shop` and `wild` to the current folder.
# INPUTS is this folder, of this commit or of a release. `wild` gets LONG_NAMES columns with long names; the default is 250.
#
# Compared with version 2 of `shop`, version 1 lacks a field, 3 has additions, and 4 a new label. Each later one has an edit
# of breaks.txt. The file `refusals` has their numbers, each with the name that the refusal must have.
set -euo pipefail
inputs=$1

hollowcast() {
    "$HOLLOWCAST_PROGRAM" "$@" >log 2>&1 || { cat log && return 1; }
}

# publish EDIT ARGUMENT...
publish() {
    sed "$1" "$inputs/schema.capnp" >schema.capnp
    hollowcast publish shop --schema schema.capnp --allow-missing "${@:2}" State=states.csv
}

printf 'code\nNRW\n' >states.csv
printf 'shop,day,amount\nBonn,63,129\n' >sales.csv
printf 'word\nhello\n' >words.csv
others=(Sale=sales.csv Tables=words.csv "String=$inputs/String.jsonl")
publish '/later @40/d' --parts 2 "Item=$inputs/Item.jsonl" "${others[@]}"
sed '1s/}$/,"later":"soon"}/' "$inputs/Item.jsonl" >2.jsonl
publish '' Item=2.jsonl
sed '1s/"shortFilm"/"series","added":5/; 2s/}$/,"added":0}/' 2.jsonl >3.jsonl
additions='s/^  id @0/added @41 :Int8; &/; s/class @4;/& series @5;/'
publish "$additions" Item=3.jsonl
publish "$additions; s/:List(List(Text))/& \$H.logical(\"date\")/" Item=3.jsonl
printf 'id\n1\n' >ids.csv
version=4
while read -r name edit; do
    publish "$edit" --accept-break Item=ids.csv "${others[@]}"
    echo "$((++version)) $name" >>refusals
done <"$inputs/breaks.txt"

# Many long names, which are equal for longer than an identifier may be.
long=$(printf 'ü%.0s' {1..40})
sed "s/}\$/$(for number in $(seq "${2:-250}"); do printf ',"%s%s":%s' "$long" "$number" "$number"; done)}/" "$inputs/Wild.jsonl" >wild.jsonl
hollowcast publish wild wild.jsonl --type Wild --key id
