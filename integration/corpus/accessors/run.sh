#!/usr/bin/env bash
# Generates code for awkward schemas, lints it, and runs a program that reads with it: run.sh go|java|ts.
# integration/readers/run.sh calls it when the reader is built, with the absolute path of the program in
# HOLLOWCAST_PROGRAM. The code is generated from version 2 of the dataset `shop`, which publish.sh describes.
set -euo pipefail
here=$(realpath "$(dirname "$0")")
bindings=$(realpath "$here/../../../bindings")
tools=$(realpath "${HOLLOWCAST_SERVERS:-target/servers}")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export HOLLOWCAST_STATE_DIR=$work/state

hollowcast() {
    "$HOLLOWCAST_PROGRAM" "$@" >log 2>&1 || { cat log && return 1; }
}

"$here/publish.sh" "$here"

case $1 in
    go)
        hollowcast generate go shop --version 2 --out code/shop
        hollowcast generate go wild --out code/wild
        hollowcast publish films "Item=$here/Film.jsonl" "Host=$here/Host.jsonl" --schema "$here/films.capnp" --allow-missing
        hollowcast generate go films --out code/shop --prefix Film
        cp "$here/accessors_test.go" .
        printf 'module trial\ngo 1.27\nrequire hollowcast v0.0.0\nreplace hollowcast => "%s"\n' "$bindings/go" >go.mod
        gofmt -d code ./*.go | (! grep .)
        go vet ./...
        printf 'version: "2"\nlinters: {exclusions: {generated: disable}}\n' >.golangci.yml
        "$tools/golangci-lint/golangci-lint" run --allow-parallel-runners
        go test .
        ;;
    java)
        hollowcast generate java shop --version 2 --out code --package com.example.shop --jackson
        hollowcast generate java wild --out code --jackson
        hollowcast publish films "Item=$here/Film.jsonl" "Host=$here/Host.jsonl" --schema "$here/films.capnp" --allow-missing
        hollowcast generate java films --out code --package com.example.shop --prefix Film
        "$HOLLOWCAST_PROGRAM" export shop --version 2 --type Item >exported
        mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -f "$here/jackson.xml" \
            -DoutputDirectory="$work/lib" -DmarkersDirectory="$work/markers"
        libraries="$bindings/java/target/classes:lib/*"
        javac -Xlint:all -Xdoclint:all,-missing -Werror -encoding ascii -cp "$libraries" -d classes \
            code/com/example/shop/{,Film}Tables.java code/tables/Tables.java "$here/Accessors.java"
        java -cp "$libraries:classes" Accessors
        ;;
    ts)
        hollowcast generate ts shop --version 2 --out code/shop
        hollowcast generate ts wild --out code/wild
        hollowcast publish films "Item=$here/Film.jsonl" "Host=$here/Host.jsonl" --schema "$here/films.capnp" --allow-missing
        hollowcast generate ts films --out code/shop --prefix Film
        cp "$here/accessors.mts" .
        mkdir node_modules && ln -s "$bindings/node" node_modules/hollowcast
        modules=$tools/eslint/node_modules
        NODE_PATH=$modules "$modules/.bin/eslint" --config "$bindings/node/eslint.config.js" code accessors.mts
        "$modules/.bin/tsc" --strict --noUnusedLocals --skipLibCheck --module nodenext --target esnext \
            --lib esnext --typeRoots "$modules/@types" --types node accessors.mts
        node accessors.mjs
        ;;
    *) echo "usage: run.sh go|java|ts" >&2 && exit 2 ;;
esac
echo "the generated code for $1 reads, follows and refuses as it should"
