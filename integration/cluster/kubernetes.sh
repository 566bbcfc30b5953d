# shellcheck shell=bash
# The part of node.sh that runs Kubernetes: containerd, etcd, API server, controller manager, scheduler, kubelet, kube-proxy and CoreDNS.
# The kubelet asks for no login, and etcd does not sync. This is for tests only.
# shellcheck disable=SC2154,SC2164 # node.sh sets the variables, and ends at an error.

prepare() {
    need containerd runc conntrack openssl /usr/lib/cni/bridge
    [ -d "$CLUSTER/conda" ] || micromamba create -qy -p "$CLUSTER/conda" -c conda-forge kubernetes-{server,node,client}=1.34 kubernetes-helm=3.19 etcd
    [ -d "$CLUSTER/dns" ] || micromamba create -qy -p "$CLUSTER/dns" -c conda-forge coredns
    configure_kubernetes
    pause_image
}

start_daemons() {
    ip link add cni0 address 02:00:00:00:00:01 type bridge
    ip address add "$node/24" dev cni0
    ip link set cni0 up
    ip route add 10.96.0.0/16 dev cni0
    sysctl -q net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=1

    start containerd --config containerd.toml
    start etcd --data-dir etcd --unsafe-no-fsync --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379
    start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address "$node" --service-cluster-ip-range 10.96.0.0/16 \
        --tls-cert-file tls.crt --tls-private-key-file tls.key --token-auth-file tokens.csv --authorization-mode RBAC --allow-privileged \
        --service-account-issuer cluster --service-account-key-file tls.key --service-account-signing-key-file tls.key \
        --kubelet-preferred-address-types InternalIP
    retry 180 kubectl get --raw /readyz
    start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --service-account-private-key-file tls.key \
        --root-ca-file tls.crt --flex-volume-plugin-dir "$state/plugins"
    start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
    start kubelet --kubeconfig kubeconfig --config kubelet.yaml --node-ip "$node"
    start kube-proxy --kubeconfig kubeconfig --proxy-mode iptables --cluster-cidr 10.244.0.0/24 --conntrack-max-per-core 0 --oom-score-adj 0 \
        --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
    start coredns -conf Corefile
}

await_daemons() {
    retry 60 run test -S /run/containerd/containerd.sock
    load "$state/pause.tar"
    retry 240 run kubectl wait --for condition=Ready node/node --timeout 5s
    retry 60 run kubectl get serviceaccount default
}

load() {
    run ctr --namespace k8s.io images import "$1" >/dev/null
}

configure_kubernetes() {
    mkdir -p "$state/cni" && cd "$state"
    local token
    openssl req -x509 -newkey rsa:2048 -nodes -days 30 -subj /CN=cluster -addext "subjectAltName=IP:127.0.0.1,IP:$node,IP:10.96.0.1" \
        -keyout tls.key -out tls.crt 2>/dev/null
    token=$(openssl rand -hex 16)
    echo "$token,admin,admin,system:masters" >tokens.csv
    cat >kubeconfig <<END
{ apiVersion: v1, kind: Config, current-context: test, contexts: [{ name: test, context: { cluster: test, user: admin } }],
  clusters: [{ name: test, cluster: { server: "https://127.0.0.1:6443", certificate-authority: "$state/tls.crt" } }],
  users: [{ name: admin, user: { token: "$token" } }] }
END
    sed -i '1i ---' kubeconfig && chmod 600 kubeconfig
    cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.zfs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
# Asks for no better OOM score than the caller has, which would need CAP_SYS_RESOURCE.
restrict_oom_score_adj = true
disable_apparmor = true
cni = { bin_dir = "/usr/lib/cni", conf_dir = "$state/cni" }
END
    cat >cni/pods.conflist <<END
{ "cniVersion": "1.0.0", "name": "pods", "plugins": [{ "type": "bridge", "bridge": "cni0", "isDefaultGateway": true, "hairpinMode": true,
  "ipam": { "type": "host-local", "subnet": "10.244.0.0/24" } }] }
END
    cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
protectKernelDefaults: true
# Changed Secrets arrive, and full volumes are noticed, within seconds.
syncFrequency: 10s
volumeStatsAggPeriod: 10s
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
volumePluginDir: $state/plugins
clusterDNS: [$node]
clusterDomain: cluster.local
resolvConf: ""
# Images cannot be pulled again, and the disk is shared with everything else.
imageGCHighThresholdPercent: 100
evictionHard: { memory.available: 100Mi, nodefs.available: 100Mi, imagefs.available: 100Mi }
END
    cat >Corefile <<END
.:53 {
    kubernetes cluster.local {
        kubeconfig $state/kubeconfig test
    }
    template ANY ANY invalid {
        rcode NXDOMAIN
    }
}
END
}

# The image that holds the namespaces of a pod.
pause_image() {
    mkdir -p "$state/pause" && cd "$state/pause"
    tar -chf layer.tar -C "$(dirname "$(command -v catatonit)")" catatonit
    printf '{"architecture":"%s","os":"linux","config":{"User":"65535","Entrypoint":["/catatonit","-P"]},"rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \
        "$(dpkg --print-architecture)" "$(sha256sum <layer.tar | cut -d' ' -f1)" >config.json
    echo '[{"Config":"config.json","RepoTags":["localhost/pause:1"],"Layers":["layer.tar"]}]' >manifest.json
    tar -cf "$state/pause.tar" layer.tar config.json manifest.json
}
