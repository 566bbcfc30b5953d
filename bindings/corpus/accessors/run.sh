#!/usr/bin/env bash
# Generates code for awkward schemas, lints it, and runs a program that reads with it: run.sh go|java|ts.
# scripts/readers.sh calls it when the reader is built, with the absolute path of the program in HOLLOWCAST_PROGRAM.
#
# The code is generated from version 2 of the dataset `shop`. Version 1 lacks a field, 3 has additions, and 4 a new label.
# Each later one has an edit of breaks.txt. The file `refusals` has their numbers, each with the name that the refusal must have.
set -euo pipefail
here=$(realpath "$(dirname "$0")")
bindings=$(realpath "$here/../..")
tools=$(realpath "${HOLLOWCAST_SERVERS:-target/servers}")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export HOLLOWCAST_STATE_DIR=$work/state

hollowcast() {
    "$HOLLOWCAST_PROGRAM" "$@" >log 2>&1 || { cat log && return 1; }
}

# publish EDIT ARGUMENT...
publish() {
    sed "$1" "$here/schema.capnp" >schema.capnp
    hollowcast publish shop --schema schema.capnp --allow-missing "${@:2}" State=states.csv
}

printf 'code\nNRW\n' >states.csv
printf 'shop,day,amount\nBonn,63,129\n' >sales.csv
printf 'word\nhello\n' >words.csv
others=(Sale=sales.csv Tables=words.csv "String=$here/String.jsonl")
publish '/later @40/d' --parts 2 "Item=$here/Item.jsonl" "${others[@]}"
sed '1s/}$/,"later":"soon"}/' "$here/Item.jsonl" >2.jsonl
publish '' Item=2.jsonl
sed '1s/"shortFilm"/"series","added":5/' 2.jsonl >3.jsonl
additions='s/^  id @0/added @41 :Int8; &/; s/class @4;/& series @5;/'
publish "$additions" Item=3.jsonl
publish "$additions; s/:List(List(Text))/& \$H.logical(\"date\")/" Item=3.jsonl
printf 'id\n1\n' >ids.csv
version=4
while read -r name edit; do
    publish "$edit" --accept-break Item=ids.csv "${others[@]}"
    echo "$((++version)) $name" >>refusals
done <"$here/breaks.txt"

# Many long names, which are equal for longer than an identifier may be.
long=$(printf 'ü%.0s' {1..40})
sed "s/}\$/$(for number in {1..250}; do printf ',"%s%s":%s' "$long" "$number" "$number"; done)}/" "$here/Wild.jsonl" >wild.jsonl
hollowcast publish wild wild.jsonl --type Wild --key id

case $1 in
    go)
        hollowcast generate go shop --version 2 --out code/shop
        hollowcast generate go wild --out code/wild
        cp "$here/accessors_test.go" .
        printf 'module trial\ngo 1.24\nrequire hollowcast v0.0.0\nreplace hollowcast => "%s"\n' "$bindings/go" >go.mod
        gofmt -d code ./*.go | (! grep .)
        go vet ./...
        printf 'version: "2"\nlinters: {exclusions: {generated: disable}}\n' >.golangci.yml
        "$tools/golangci-lint/golangci-lint" run --allow-parallel-runners
        go test .
        ;;
    java)
        hollowcast generate java shop --version 2 --out code --package com.example.shop
        hollowcast generate java wild --out code
        javac -Xlint:all -Xdoclint:all,-missing -Werror -encoding ascii -cp "$bindings/java/target/classes" -d classes \
            code/com/example/shop/Tables.java code/tables/Tables.java "$here/Accessors.java"
        java -cp "$bindings/java/target/classes:classes" Accessors
        ;;
    ts)
        hollowcast generate ts shop --version 2 --out code/shop
        hollowcast generate ts wild --out code/wild
        cp "$here/accessors.mts" .
        mkdir node_modules && ln -s "$bindings/node" node_modules/hollowcast
        modules=$tools/eslint/node_modules
        NODE_PATH=$modules "$modules/.bin/eslint" --config "$bindings/node/eslint.config.js" code accessors.mts
        "$modules/.bin/tsc" --strict --noUnusedLocals --skipLibCheck --module node16 --target es2023 \
            --lib es2023,esnext.disposable --typeRoots "$modules/@types" --types node accessors.mts
        node accessors.mjs
        ;;
    *) echo "usage: run.sh go|java|ts" >&2 && exit 2 ;;
esac
echo "the generated code for $1 reads, follows and refuses as it should"
