#!/usr/bin/env bash
# A Go service follows a dataset on an S3 server, which it finds by DNS and verifies by TLS. Its user has no name, and its
# root has only the two programs, a certificate, resolv.conf and the state directory. Needs Linux, Go, curl, ip and openssl.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=integration/portable/common.sh
. integration/portable/common.sh

if [ "${1:-}" != --isolated ]; then
    scripts/servers.sh versitygw
    program=$(static_program "$HOSTTYPE" "${HOLLOWCAST_PROGRAM:-}")
    CGO_ENABLED=0 go -C integration/production/service build -buildvcs=false -o "$target/static-service"
    isolate "$program" "$target/static-service"
    exit
fi

# certificate NAME OPTION...
certificate() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" -keyout "$1.key" -out "$1.pem" "${@:2}"
}

in_root() {
    unshare --map-user 54321 --map-group 54321 --root root "$@"
}

# publish NAME: publishes an airport of this name.
publish() {
    printf 'icao,name\nEDDF,%s\n' "$1" >root/state/airports.csv
    in_root hollowcast publish "$url" /state/airports.csv --type Airport --key icao --state-dir /state/producer
}

# start_dns KIND: replaces the DNS server.
start_dns() {
    if [ -n "${dns:-}" ] && kill "$dns"; then wait "$dns" || true; fi
    python3 -B "$root/integration/portable/name_server.py" "$server" "$1" >"dns-$1.log" 2>&1 &
    dns=$!
    await grep listening "dns-$1.log"
}

answers() {
    [ "$(curl --silent --max-time 10 http://127.0.0.1:8080/api/airports/Airport/EDDF)" = "{\"name\":\"$1\"}" ]
}

cd "$work"
ip link set lo up
url=s3://reference/airports server=store.hollowcast.test trusted=root/etc/ssl/certs/ca-certificates.crt
export PATH=$PATH:/usr/local/bin HOLLOWCAST_STATE_DIR=/state/service AWS_ENDPOINT_URL=https://$server:9000
export AWS_REGION=us-east-1 AWS_ACCESS_KEY_ID=trial AWS_SECRET_ACCESS_KEY=trial-secret
certificate authority
certificate stranger
certificate store -CA authority.pem -CAkey authority.key -addext "subjectAltName=DNS:$server" -addext basicConstraints=CA:FALSE

mkdir -p buckets/reference root/state
install -D "$2" root/usr/local/bin/hollowcast
install -D "$3" root/usr/local/bin/service
install -D authority.pem $trusted
echo "nameserver 127.0.0.1" >root/etc/resolv.conf
chmod -R a-w root && chmod u+w root/state

start_dns usual
"$tools/versitygw/versitygw" --access $AWS_ACCESS_KEY_ID --secret $AWS_SECRET_ACCESS_KEY --port 127.0.0.1:9000 \
    --cert "$work/store.pem" --key "$work/store.key" posix "$work/buckets" >store.log 2>&1 &
await curl --max-time 10 --cacert authority.pem --resolve $server:9000:127.0.0.1 $AWS_ENDPOINT_URL
unset HOME

publish Frankfurt
in_root service -poll 1s $url >service.log 2>&1 &
await answers Frankfurt
publish Rhein-Main
await answers Rhein-Main
echo "== the service has followed two versions"

printf 'search cluster.test\noptions ndots:5\n' >>root/etc/resolv.conf
for kind in no-ipv6 wildcard; do
    start_dns $kind
    in_root hollowcast versions $url >/dev/null
done
echo "== the name is also found by DNS servers that musl alone gives up on"

cp stranger.pem $trusted
if in_root hollowcast versions $url >refusal.log 2>&1; then fail "a certificate of an unknown authority was accepted"; fi
grep -i certificate refusal.log || fail "the error does not name the certificate: $(cat refusal.log)"
echo "== a certificate of an unknown authority is refused"
