#!/bin/sh
# lookup.sh URL: the test of the chart. Looks up the first record of the first type that has records.
set -eu
readers=$1

# The certificate of the readers need not name their Service.
get() {
    curl --silent --show-error --fail-with-body --insecure --max-time 20 --retry 12 --retry-delay 5 --retry-connrefused \
        --header "${HOLLOWCAST_HTTP_TOKEN:+Authorization: Bearer $HOLLOWCAST_HTTP_TOKEN}" "$readers$1"
}

datasets=$(get /api) || { echo "$datasets" && echo "if the readers need a named token, name a Secret with one in test.secrets" && exit 1; }
type=$(printf %s "$datasets" | grep -oE '"name":"[^"]+","(url"|records":[1-9])' |
    awk -F'"' '$6 == "url" { dataset = $4; next } { print dataset "/" $4; exit }')
[ -n "$type" ] || { echo "the readers serve no record: $datasets" && exit 1; }
# The page of a type links to its records. A type without a key has no such links.
record=$(get "/$type" | grep -oE "href=\"/$type/[^\"]+" | head -n 1 | cut -c 7-)
path=/api${record:-/$type?limit=1}
echo "GET $path"
get "$path"
