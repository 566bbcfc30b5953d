#!/usr/bin/env bash
# Checks everything that deploys Hollowcast, without containers and without a cluster: image, Compose file, alerts, dashboard, chart, and configuration files.
# scripts/servers.sh installs the tools. A missing tool is an error.
set -uo pipefail
cd "$(dirname "$0")/../.."
tools=$(realpath "${HOLLOWCAST_SERVERS:-target/servers}")
export PATH="$tools/helm:$tools/prometheus:$PATH" PYTHONPATH="$tools/kubernetes-validate"
chart=helm/hollowcast
target=${CARGO_TARGET_DIR:-target}
output=$target/deployment
result=0

fail() {
    echo "error: $*" >&2
    result=1
}

# has TOOL REMEDY: whether the command or file exists.
has() {
    if [ -e "$1" ] || command -v "$1" >/dev/null; then return 0; fi
    fail "$1 is missing; $2"
    return 1
}

# The workspace is complete in the files that .dockerignore leaves.
check_image() {
    mkdir "$output/context"
    git ls-files -z | tar -c --anchored --exclude-from=.dockerignore --null -T - | tar -x -C "$output/context"
    cargo metadata --offline --locked --no-deps --format-version 1 --manifest-path "$output/context/Cargo.toml" >/dev/null ||
        fail "the image cannot be built, because .dockerignore leaves out a part of the workspace"
    for file in LICENSE NOTICE cli/airports/LICENSE; do
        has "$output/context/$file" "the image needs it, so .dockerignore must not leave it out"
    done
}

check_compose() {
    has "$tools/compose-go/cmd" "run scripts/servers.sh" || return
    "$tools/compose-go/cmd" docker-compose.yml >/dev/null || fail "docker-compose.yml is not valid"
    grep -oE '\./[^:]+' docker-compose.yml | while read -r path; do
        [ -e "$path" ] || { echo "docker-compose.yml mounts $path, which does not exist" >&2; exit 1; }
    done || result=1
}

check_alerts() {
    has promtool "run scripts/servers.sh" || return
    promtool check config deploy/prometheus.yml >/dev/null || fail "deploy/prometheus.yml or the alerts are not valid"
    for tests in alerts slow-alerts; do
        python3 "$chart/tests/neighbours.py" "$chart/tests/$tests.yml" >"$output/$tests-with-neighbours.json" || result=1
    done
    # Each evaluation allocates much, so fewer garbage collections save time.
    GOGC=400 promtool test rules "$chart"/tests/*.yml "$output"/*-with-neighbours.json >/dev/null ||
        fail "alerts do not fire as their tests expect"
    for alert in $(sed -n 's/.*- alert: //p' "$chart/files/alerts.yml"); do
        grep -q "$alert" "$chart"/tests/*alerts.yml || fail "$chart/tests/alerts.yml has no test of $alert"
        grep -qx "## $alert" docs/runbooks.md || fail "docs/runbooks.md has no section $alert"
    done
}

# passes NAME ARGUMENT...: runs the chart's tests/NAME.py, and shows its output only if it fails.
passes() {
    local found
    found=$(python3 "$chart/tests/$1.py" "${@:2}" 2>&1) || fail "$chart/tests/$1.py fails: $found"
}

check_dashboard() {
    has promtool "run scripts/servers.sh" && passes dashboard
}

render() {
    # Without a cluster, helm assumes one of its own age.
    helm template --kube-version 1.30 "$@"
}

# accepts NAME: renders the chart with the values of ci/NAME-values.yaml.
accepts() {
    helm lint --strict --quiet --values "$chart/ci/$1-values.yaml" "$chart" || fail "helm finds errors with the values $1"
    render "$1" "$chart" --values "$chart/ci/$1-values.yaml" >"$output/$1.yaml" || fail "the chart cannot be rendered with the values $1"
}

# refuses MESSAGE ARGUMENT...: renders the chart with the arguments, which must fail with the message.
refuses() {
    local message=$1 found
    shift
    if found=$(render refused "$chart" "$@" 2>&1 >/dev/null); then fail "the chart accepts $*"; fi
    [[ "$found" == *"$message"* ]] || fail "the chart refuses $* with this message instead of '$message': $found"
}

check_chart() {
    has helm "run scripts/servers.sh" || return
    for values in "$chart"/ci/*-values.yaml; do
        accepts "$(basename "$values" -values.yaml)"
    done
    local minimal=(--values "$chart/ci/minimal-values.yaml")
    refuses "url is missing"
    refuses "image is missing"
    refuses "set reader.allowAnonymous=true" "${minimal[@]}" --set reader.allowAnonymous=false
    refuses "ingress.tlsSecret is missing" "${minimal[@]}" --set ingress.host=data.example.com
    refuses "ingress.tlsSecret is missing" --values "$chart/ci/guarded-values.yaml" --set ingress.tlsSecret=
    refuses "enabled=false has no effect" "${minimal[@]}" --set enabled=false
    refuses "bus must begin with" "${minimal[@]}" --set bus=amqp://ann:secret@host
    refuses "url must begin with" "${minimal[@]}" --set url=nats://ann:secret@host
    refuses "'replica'" "${minimal[@]}" --set reader.replica=2
    refuses "/reader/replicas" "${minimal[@]}" --set reader.replicas=many
    refuses "producer.config.source is missing" "${minimal[@]}" --set producer.enabled=true
    refuses "controller.config.dataset is missing" "${minimal[@]}" --set 'controller.enabled=true,url=s3://acme-data/*'
    refuses "mirror.from or mirror.to is missing" "${minimal[@]}" --set mirror.enabled=true
    refuses "must both end in" "${minimal[@]}" --set 'mirror.enabled=true,mirror.from=s3://acme-east/*'
    refuses "neither list nor write a web server" "${minimal[@]}" --set mirror.enabled=true,mirror.from=https://cdn.example.com/airports
    refuses "there is no such alert" "${minimal[@]}" --set monitoring.enabled=true,monitoring.alerts.NoStandby=false
    refuses "makes all readers canaries" "${minimal[@]}" --set reader.canary.replicas=1,reader.config.ring=canary
    refuses "/reader/canary/replicas" "${minimal[@]}" --set reader.canary.replicas=-1
    refuses "is called hollowcast" "${minimal[@]}" --set 'reader.sidecars[0].name=hollowcast,reader.sidecars[0].image=proxy'
    refuses "/reader/sidecars/0" "${minimal[@]}" --set 'reader.sidecars[0].name=proxy'
    refuses "by which the chart finds its pods" "${minimal[@]}" --set 'reader.podLabels.app\.kubernetes\.io/name=other'
    refuses "trustConfigMap is missing" "${minimal[@]}" --set controller.enabled=true,controller.signingKeySecret=key
    refuses "/reader/config/http/operations_listen" "${minimal[@]}" --set reader.config.http.operations_listen=0.0.0.0:8080
    render in-memory "$chart" "${minimal[@]}" --set reader.packed=true,reader.state.emptyDir.medium=Memory >/dev/null ||
        fail "the chart refuses packed rows in memory, although a packed snapshot needs no disk"
    refuses "/producer/config/state/packed" "${minimal[@]}" --set producer.config.state.packed=true
    local parts=(--values "$chart/ci/parts-values.yaml")
    refuses "reader.config.part is missing" "${minimal[@]}" --set reader.kind=StatefulSet
    refuses "needs reader.kind=StatefulSet" "${parts[@]}" --set reader.kind=Deployment
    refuses "reader.canary cannot be partitioned" "${parts[@]}" --set reader.canary.replicas=1
    refuses "producer.config.parts is below" "${parts[@]}" --set producer.config.parts=2
    refuses "/reader/config/part/count" "${parts[@]}" --set reader.config.part.count=3
    refuses "reader.replicas is missing" "${parts[@]}" --set reader.replicas=null
    local autoscaled=(--values "$chart/ci/autoscaled-values.yaml")
    refuses "needs reader.kind=Deployment" "${autoscaled[@]}" --set reader.kind=DaemonSet
    refuses "maxReplicas is below" "${autoscaled[@]}" --set reader.autoscaling.maxReplicas=1
    refuses "needs minReplicas" "${autoscaled[@]}" --set reader.autoscaling.maxReplicas=null
    refuses "requests.cpu is missing" "${autoscaled[@]}" --set reader.resources=null
    refuses "/nameOverride" "${minimal[@]}" --set nameOverride=My_Prices
    local agent=(--values "$chart/ci/agent-values.yaml")
    refuses "agent.datasets is missing" "${agent[@]}" --set-json 'agent.datasets=[]'
    refuses "have no pod" "${agent[@]}" --set 'agent.manifests=kind: Service'
    refuses "are not valid" "${agent[@]}" --set 'agent.manifests=kind: Pod: Job'
    refuses "hollowcast-agent already" "${agent[@]}" --set-file "agent.manifests=$output/agent.yaml"
    cp -r "$chart/tests/shop" "$output" && mkdir "$output/shop/charts" && cp -r "$chart" "$output/shop/charts"
    render shop "$output/shop" >"$output/shop.yaml" || fail "another chart cannot include the agent"
    local kv=(--values "$chart/ci/kv-values.yaml")
    refuses "kv.tls.issuer is missing" "${minimal[@]}" --set kv.enabled=true
    refuses "kv.replicas is below kv.founders" "${kv[@]}" --set kv.replicas=2
    refuses "/kv/rebalance" "${minimal[@]}" --set kv.rebalance.by=bytes
    refuses "kv.access has no effect" "${kv[@]}" --set kv.tls.enabled=false
    for open in reader.secrets=null reader.allowAnonymous=true reader.config.http.allow_anonymous=true; do
        refuses "the readers need tokens too" "${kv[@]}" --set "$open"
    done
    refuses "would both publish" "${kv[@]}" --set producer.enabled=true
    diff -I '^  replicas:' "$output/kv.yaml" <(render kv "$chart" "${kv[@]}" --set kv.replicas=7) || fail "more nodes must change nothing but their number"

    has "$tools/kubernetes-validate" "run scripts/servers.sh" || return
    passes rendered "$output"
    passes releases
    # Its schemas lack the objects of the Prometheus operator and of cert-manager.
    if python3 -m kubernetes_validate -k 1.30 -k 1.37 --strict --quiet "$output"/*.yaml | grep -v -e monitoring.coreos.com/v1 -e cert-manager.io/v1; then fail "Kubernetes would refuse the objects above"; fi
}

# accepts_keys ROLE FILE KEY...: the chart accepts all keys of a service, except the given ones, which it sets itself.
accepts_keys() {
    local config
    config=$(python3 -c '
import json, sys, tomllib
config = tomllib.load(sys.stdin.buffer)
print(json.dumps({key: config[key] for key in config if key not in sys.argv}))' "${@:3}" <"$2")
    render keys "$chart" --values "$chart/ci/minimal-values.yaml" --set-json "$1.config=$config" >/dev/null || fail "$chart/values.schema.json lacks a key of $2"
}

# check_producer FILE: a streaming source would be contacted, so it gets a malformed URL, which is refused only after all keys are read.
check_producer() {
    local check=("$target/debug/hollowcast" produce --config "$1" --check) table
    table=$(sed -nE 's/^ *\[(postgres|kafka)\]$/\1/p' "$1")
    if [ -z "$table" ]; then
        "${check[@]}" >/dev/null
    else
        [[ "$(env "HOLLOWCAST_$(tr '[:lower:]' '[:upper:]' <<<"$table")_URL=no:where" "${check[@]}" 2>&1)" == "error: $table.url: "* ]]
    fi
}

# The services accept the files of Compose, and those that the chart renders.
check_configuration() {
    has "$target/debug/hollowcast" "run cargo build -p hollowcast-cli" || return
    # In the cluster, the chart sets it in the pod.
    export AZURE_STORAGE_ACCOUNT_NAME=acmedata
    for objects in "$output"/*.yaml; do
        awk -v name="${objects%.yaml}" '/^  [a-z]+\.toml: \|/ { file = name "." substr($1, 1, length($1) - 1); next } /^[^ ]/ { file = "" } file { print substr($0, 5) > file }' "$objects"
    done
    accepts_keys reader service/serve.toml bus state_dir trust
    accepts_keys producer service/produce.toml bus state_dir trust signing_key
    for file in deploy/serve.toml "$output"/*.serve.toml; do
        # Secrets exist only in a pod, so a variable stands in for their tokens.
        local access=HOLLOWCAST_HTTP_TOKEN=example
        if grep -qs HOLLOWCAST_HTTP_ALLOW_ANONYMOUS "${file%.serve.toml}.yaml"; then access=HOLLOWCAST_HTTP_ALLOW_ANONYMOUS=true; fi
        env "$access" HOLLOWCAST_HTTP_TOKENS_FILE='' HOLLOWCAST_HTTP_TLS_CERTIFICATE='' HOLLOWCAST_HTTP_TLS_KEY='' \
            "$target/debug/hollowcast" serve --config "$file" --check >/dev/null || fail "hollowcast serve refuses $file"
    done
    for file in deploy/producer.toml deploy/postgres.toml "$output"/*.producer.toml; do
        check_producer "$file" || fail "hollowcast produce refuses $file"
    done
    accepts_keys controller service/rollout.toml bus http trust signing_key
    # A pod gets it from the chart's Secret.
    local -x HOLLOWCAST_CHECK_ERRORS_HEADER_X_SCOPE_ORGID=acme-tenant
    for file in "$output"/*.rollout.toml; do
        "$target/debug/hollowcast" rollout run --config "$file" --check >/dev/null || fail "hollowcast rollout run refuses $file"
    done
}

# Nodes and feeds accept the files that check_configuration has extracted, with the variables of their pods.
check_kv() {
    has "$target/debug/hollowcast-kv" "run cargo build -p hollowcast-kv" && has openssl "install it" && has "$output/kv.node.toml" "see above" || return
    accepts_keys kv kv/cli/node.toml node address data join nodes tls access
    accepts_keys kv.feed kv/datasets/feed.toml bus state_dir trust signing_key
    openssl req -x509 -newkey ed25519 -nodes -subj /CN=node -addext subjectAltName=DNS:node -keyout "$output/tls.key" -out "$output/tls.crt" 2>/dev/null
    cp "$output/tls.crt" "$output/ca.crt"
    for file in "$output"/*.node.toml; do
        local release variables
        release=$(basename "$file" .node.toml)
        variables=$(awk '$3 ~ /^HOLLOWCAST_KV_/ { name = $3; getline; print name "=" $2 }' "$output/$release.yaml" |
            sed "s|/etc/hollowcast-tls|$output|; s|\$(POD_NAME)|$release-hollowcast-kv-0|")
        env $variables "$target/debug/hollowcast-kv" serve --config "$file" --check | grep "founds a cluster as node 1" >/dev/null ||
            fail "the first pod founds no cluster with $file"
    done
    for file in "$output"/*.feed.toml; do
        "$target/debug/hollowcast-kv" feed --config "$file" --check >/dev/null || fail "hollowcast-kv feed refuses $file"
    done
}

rm -rf "$output" && mkdir -p "$output" || exit 1
for check in image compose alerts dashboard chart configuration kv; do "check_$check"; done
exit "$result"
