"""Checks the objects that integration/deployment/run.sh has rendered from the values in ci/. Run: rendered.py FOLDER"""

import sys
import tomllib
import unittest
from pathlib import Path

import yaml

FOLDER = Path(sys.argv[1])
ROLES = ["reader", "producer", "controller", "kv", "feed"]
WORKLOADS = ("Deployment", "DaemonSet", "StatefulSet")


def objects(release, *kinds):
    """The objects of some kinds, by the end of their names."""
    found = yaml.load_all((FOLDER / f"{release}.yaml").read_text(), yaml.CSafeLoader)
    return {each["metadata"]["name"].split("-")[-1]: each for each in found if each and each["kind"] in kinds}


def pod(release, name):
    return objects(release, *WORKLOADS)[name]["spec"]["template"]


def variables(release, name):
    """The variables of the Hollowcast container, each with its value or the field that it comes from."""
    listed = pod(release, name)["spec"]["containers"][0]["env"]
    found = {each["name"]: each.get("value") or each["valueFrom"]["fieldRef"]["fieldPath"] for each in listed}
    assert len(found) == len(listed), f"a variable appears twice: {listed}"
    return found


def selected(release, selector):
    """The workloads whose pods a selector finds."""
    wanted = [(key, [value]) for key, value in selector["matchLabels"].items()]
    wanted += [(each["key"], each["values"]) for each in selector.get("matchExpressions", [])]
    return {
        name
        for name, workload in objects(release, *WORKLOADS).items()
        if all(workload["spec"]["template"]["metadata"]["labels"].get(key) in values for key, values in wanted)
    }


def names(listed):
    return [each["name"] for each in listed]


class Canaries(unittest.TestCase):
    def test_there_are_as_many_as_asked_for(self):
        self.assertEqual(objects("rollouts", "Deployment")["canary"]["spec"]["replicas"], 2)
        self.assertNotIn("canary", objects("minimal", "Deployment"))

    def test_they_share_service_and_account_with_the_readers(self):
        selector = objects("own-pods", "Service")["reader"]["spec"]["selector"]
        self.assertEqual(selected("own-pods", {"matchLabels": selector}), {"reader", "canary"})
        self.assertEqual(pod("own-pods", "canary")["spec"]["serviceAccountName"], "own-pods-hollowcast-reader")

    def test_only_they_are_in_the_ring(self):
        self.assertEqual(variables("own-pods", "canary")["HOLLOWCAST_RING"], "canary")
        self.assertEqual(variables("own-pods", "reader")["HOLLOWCAST_RING"], "main")
        self.assertNotIn("HOLLOWCAST_RING", variables("rollouts", "reader"))

    def test_monitor_and_network_policy_cover_them(self):
        for kind, field in ("PodMonitor", "selector"), ("NetworkPolicy", "podSelector"):
            selector = objects("own-pods", kind)["hollowcast"]["spec"][field]
            self.assertEqual(selected("own-pods", selector), {*ROLES, "canary"})

    def test_each_workload_selects_only_its_own_pods(self):
        for name, workload in objects("own-pods", *WORKLOADS).items():
            self.assertEqual(selected("own-pods", workload["spec"]["selector"]), {name})


class Mirror(unittest.TestCase):
    def test_it_follows_into_the_dataset_of_the_readers_and_checks_signatures(self):
        spec = pod("mirror", "mirror")["spec"]
        arguments = spec["containers"][0]["args"]
        self.assertEqual(arguments[:4], ["mirror", "s3://acme-east/airports", "s3://acme-west/airports", "--follow"])
        self.assertEqual(arguments[-3:], ["--listen=0.0.0.0:9090", "--from-option=region=us-east-1", "--poll=500ms"])
        self.assertEqual(names(spec["volumes"]), names(spec["containers"][0]["volumeMounts"]))
        self.assertEqual(variables("mirror", "mirror")["HOLLOWCAST_TRUST"], "/etc/hollowcast-trust/trust.toml")
        self.assertNotIn("mirror", objects("minimal", "Deployment"))


class Rebalancer(unittest.TestCase):
    def test_it_has_its_options_and_the_certificate_of_the_nodes(self) -> None:
        spec = pod("kv", "rebalancer")["spec"]
        [container] = spec["containers"]
        options = ["--apply", "--every=10m", "--by=bytes", "--split-above=2000000000"]
        self.assertEqual(container["args"], ["rebalance", *options])
        key = variables("kv", "rebalancer")["HOLLOWCAST_KV_TLS_KEY"]
        self.assertEqual(source_of(spec, container, key), "kv-hollowcast-kv-tls")
        self.assertNotIn("rebalancer", objects("own-pods", "Deployment"))

    def test_the_network_policy_lets_it_reach_the_nodes(self) -> None:
        [peers] = objects("kv-alone", "NetworkPolicy")["hollowcast"]["spec"]["ingress"][0]["from"]
        self.assertEqual(selected("kv-alone", peers["podSelector"]), {"kv", "rebalancer"})


class Parts(unittest.TestCase):
    def test_each_part_has_its_replicas_and_each_pod_knows_its_ordinal(self):
        self.assertEqual(objects("parts", "StatefulSet")["reader"]["spec"]["replicas"], 8)
        ordinal = variables("parts", "reader")["HOLLOWCAST_PART_ORDINAL"]
        self.assertEqual(ordinal, "metadata.labels['apps.kubernetes.io/pod-index']")
        self.assertNotIn("HOLLOWCAST_PART_ORDINAL", variables("minimal", "reader"))

    def test_each_pod_has_a_name_to_which_it_answers(self):
        service, readers = objects("parts", "Service")["parts"], objects("parts", "StatefulSet")["reader"]
        self.assertEqual(service["spec"]["clusterIP"], "None")
        self.assertEqual(service["metadata"]["name"], readers["spec"]["serviceName"])
        self.assertEqual(selected("parts", {"matchLabels": service["spec"]["selector"]}), {"reader"})
        hosts = tomllib.loads(objects("parts", "ConfigMap")["reader"]["data"]["serve.toml"])["http"]["hosts"]
        for ordinal in 0, 7:
            self.assertIn(f"{readers['metadata']['name']}-{ordinal}.{service['metadata']['name']}.default", hosts)


class Upgrades(unittest.TestCase):
    def test_selectors_are_those_of_installed_releases(self):
        workloads = objects("own-pods", *WORKLOADS)
        for role in ROLES:
            installed = {"name": "hollowcast", "instance": "own-pods", "component": role}
            labels = {f"app.kubernetes.io/{key}": value for key, value in installed.items()}
            self.assertEqual(workloads[role]["spec"]["selector"], {"matchLabels": labels})

    def test_the_service_keeps_the_pods_of_an_installed_release(self):
        installed = objects("own-pods", "Deployment")["reader"]["spec"]["selector"]["matchLabels"]
        self.assertLessEqual(objects("own-pods", "Service")["reader"]["spec"]["selector"].items(), installed.items())

    def test_no_reader_goes_before_its_successor_is_ready(self):
        for release, name in ("many-datasets", "reader"), ("rollouts", "canary"), ("node-reader", "reader"):
            spec = objects(release, *WORKLOADS)[name]["spec"]
            strategy = spec.get("strategy") or spec["updateStrategy"]
            self.assertEqual(strategy["rollingUpdate"]["maxUnavailable"], 0)

    def test_readers_wait_for_all_datasets_unless_that_is_turned_off(self):
        for release, waits in ("many-datasets", True), ("own-state", False):
            configuration = tomllib.loads(objects(release, "ConfigMap")["reader"]["data"]["serve.toml"])
            self.assertEqual(configuration["ready"]["all_datasets"], waits)


class Pods(unittest.TestCase):
    def test_each_role_has_its_own_values(self):
        for name in [*ROLES, "canary"]:
            role, template = name.replace("canary", "reader"), pod("own-pods", name)
            self.assertEqual(template["metadata"]["labels"]["team"], role)
            self.assertEqual(template["metadata"]["annotations"]["example.com/owner"], role)
            self.assertIn("checksum/configuration", template["metadata"]["annotations"])
            self.assertEqual(template["spec"]["containers"][0]["image"], f"registry.example.com/{role}:1")
            self.assertEqual(template["spec"]["containers"][-1]["name"], "proxy")
            self.assertEqual(variables("own-pods", name)["AWS_REGION"], "eu-west-1")

    def test_containers_and_volumes_add_to_those_of_the_chart(self):
        spec = pod("own-pods", "producer")["spec"]
        self.assertEqual(names(spec["containers"]), ["hollowcast", "logs", "proxy"])
        self.assertEqual(names(spec["volumes"]), ["configuration", "state", "tmp", "logs"])
        self.assertEqual(spec["containers"][0]["imagePullPolicy"], "Always")
        self.assertEqual(spec["containers"][0]["args"][0], "produce")

    def test_the_address_of_a_node_follows_the_variable_that_it_refers_to(self):
        order = list(variables("own-pods", "kv"))
        self.assertLess(order.index("POD_NAME"), order.index("HOLLOWCAST_KV_ADDRESS"))

    def test_no_container_has_the_group_of_root(self):
        for role in ROLES:
            self.assertEqual(pod("own-pods", role)["spec"]["containers"][0]["securityContext"]["runAsGroup"], 65532)

    def test_only_a_volume_that_belongs_to_root_gets_a_group(self):
        for release, group in ("own-pods", 65532), ("minimal", None), ("node-reader", None):
            self.assertEqual(pod(release, "reader")["spec"]["securityContext"].get("fsGroup"), group)

    def test_the_budget_is_half_of_the_volume_or_the_request_unless_it_is_set(self):
        for release, name, budget in [
            ("minimal", "reader", "1073741824"),
            ("own-pods", "feed", "1073741824"),
            ("many-datasets", "reader", "30000000000"),
            ("own-pods", "canary", "26843545600"),
            ("own-state", "reader", "805306368"),
            ("own-state", "producer", None),
            ("node-reader", "reader", None),
        ]:
            self.assertEqual(variables(release, name).get("HOLLOWCAST_STATE_BUDGET"), budget, release)

    def test_only_a_size_limit_becomes_a_limit(self):
        for release, name, limit in [
            ("own-state", "reader", "1610612736"),
            ("own-state", "producer", None),
            ("minimal", "reader", None),
            ("many-datasets", "reader", None),
            ("own-pods", "canary", None),
        ]:
            self.assertEqual(variables(release, name).get("HOLLOWCAST_STATE_LIMIT"), limit, release)

    def test_only_readers_that_choose_it_pack_their_rows(self):
        for release, name, packed in ("own-state", "reader", "true"), ("own-state", "producer", None), ("minimal", "reader", None):
            self.assertEqual(variables(release, name).get("HOLLOWCAST_PACKED"), packed, release)

    def test_threads_follow_the_request_unless_they_are_set(self):
        for release, name, threads in ("amazon", "producer", "4"), ("own-pods", "producer", "7"), ("own-pods", "feed", "2"):
            self.assertEqual(variables(release, name)["RAYON_NUM_THREADS"], threads)

    def test_readers_report_the_name_of_their_pod_unless_their_state_outlasts_it(self):
        self.assertEqual(variables("minimal", "reader")["HOLLOWCAST_NAME"], "metadata.name")
        self.assertEqual(variables("minimal", "reader")["HOLLOWCAST_HOST"], "spec.nodeName")
        self.assertNotIn("HOLLOWCAST_NAME", variables("node-reader", "reader"))
        self.assertNotIn("HOLLOWCAST_NAME", variables("many-datasets", "reader"))
        self.assertEqual(variables("node-reader", "reader")["HOLLOWCAST_POD"], "metadata.name")
        self.assertNotIn("HOLLOWCAST_POD", variables("minimal", "reader"))

    def test_a_closed_network_leaves_a_way_to_credentials(self):
        egress = objects("closed-network", "NetworkPolicy")["hollowcast"]["spec"]["egress"]
        self.assertIn({"ipBlock": {"cidr": "169.254.170.23/32"}}, egress[-1]["to"])


class Sidecars(unittest.TestCase):
    def setUp(self):
        self.pods = {
            "included": pod("shop", "shop")["spec"],
            "shop": pod("agent", "shop")["spec"],
            "report": objects("agent", "CronJob")["report"]["spec"]["jobTemplate"]["spec"]["template"]["spec"],
            "debug": objects("agent", "Pod")["debug"]["spec"],
        }
        self.agents = {name: spec["initContainers"][0] for name, spec in self.pods.items()}

    def test_all_containers_start_after_the_agent_listens_and_find_its_socket(self):
        for spec in self.pods.values():
            agent, *others = spec["initContainers"] + spec["containers"]
            self.assertEqual(agent["restartPolicy"], "Always")
            for probe in ["startupProbe", "livenessProbe"]:
                self.assertEqual(agent[probe]["exec"]["command"], ["hollowcast", "agent", "--check"])
            [state] = agent["volumeMounts"]
            self.assertIn({"name": "HOLLOWCAST_STATE_DIR", "value": state["mountPath"]}, agent["env"])
            for container in others:
                mount = container["volumeMounts"][-1]
                self.assertEqual((mount["name"], mount["readOnly"]), (state["name"], True))
                self.assertIn({"name": "HOLLOWCAST_AGENT", "value": mount["mountPath"] + "/agent.sock"}, container["env"])

    def test_the_restricted_profile_admits_what_is_added(self):
        for name, agent in self.agents.items():
            security = agent["securityContext"]
            self.assertIs(security["runAsNonRoot"], True)
            self.assertIs(security["allowPrivilegeEscalation"], False)
            self.assertEqual(security["capabilities"], {"drop": ["ALL"]})
            self.assertEqual(security["seccompProfile"], {"type": "RuntimeDefault"})
            self.assertEqual(security.get("runAsUser"), 65532 if name == "debug" else None)
            self.assertEqual(set(self.pods[name]["volumes"][-1]), {"name", "emptyDir"})

    def test_the_budget_is_half_of_the_volume(self):
        for name, size, budget in ("included", "2Gi", "1073741824"), ("shop", "10Gi", "5368709120"):
            self.assertEqual(self.pods[name]["volumes"][-1]["emptyDir"], {"sizeLimit": size})
            self.assertEqual(self.agents[name]["resources"]["requests"]["ephemeral-storage"], size)
            self.assertIn({"name": "HOLLOWCAST_STATE_BUDGET", "value": budget}, self.agents[name]["env"])
            self.assertIn({"name": "HOLLOWCAST_STATE_LIMIT", "value": str(2 * int(budget))}, self.agents[name]["env"])

    def test_the_agent_has_its_values(self):
        self.assertEqual(self.agents["included"]["args"], ["agent", "s3://acme-data/airports"])
        agent = self.agents["shop"]
        self.assertEqual(agent["args"][1:], ["s3://acme-data/reference/airports", "s3://acme-data/reference/prices"])
        self.assertEqual(agent["image"], "registry.example.com/agent:1")
        self.assertEqual(agent["envFrom"], [{"secretRef": {"name": "store-keys"}}])
        self.assertEqual(agent["resources"]["limits"], {"memory": "4Gi"})
        self.assertIn({"name": "AWS_REGION", "value": "eu-west-1"}, agent["env"])
        self.assertIn({"name": "HOLLOWCAST_PACKED", "value": "true"}, agent["env"])
        self.assertNotIn("HOLLOWCAST_PACKED", names(self.agents["included"]["env"]))
        self.assertLessEqual({"HOLLOWCAST_BUS", "HOLLOWCAST_HOST"}, set(names(agent["env"])))
        self.assertIn({"name": "HOLLOWCAST_POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}, agent["env"])

    def test_the_manifests_keep_what_they_have(self):
        self.assertEqual(objects("agent", "Service")["entrance"]["spec"], {"selector": {"app": "shop"}, "ports": [{"port": 80}]})
        shop = self.pods["shop"]
        self.assertEqual(shop["securityContext"], {"runAsUser": 1000660000, "fsGroup": 2000})
        self.assertEqual(self.pods["report"]["securityContext"], {"fsGroup": 65532})
        self.assertEqual(names(shop["initContainers"]), ["hollowcast-agent", "migrate"])
        self.assertEqual(names(shop["volumes"]), ["cache", "hollowcast-agent"])
        self.assertEqual(names(shop["containers"][0]["volumeMounts"]), ["cache", "hollowcast-agent"])
        self.assertEqual(names(shop["containers"][0]["env"]), ["HOLLOWCAST_RING", "HOLLOWCAST_AGENT"])


def source_of(spec, container, path):
    """The Secret or ConfigMap from which a container gets the file at `path`."""
    [mount] = [each for each in container["volumeMounts"] if each["mountPath"] == str(Path(path).parent)]
    assert mount["readOnly"] and "subPath" not in mount, mount
    [volume] = [each for each in spec["volumes"] if each["name"] == mount["name"]]
    source = volume.get("secret") or volume["configMap"]
    assert all(item["path"] == Path(path).name for item in source.get("items", [])), source
    return source.get("secretName") or source["name"]


class Signatures(unittest.TestCase):
    def sources(self, spec, container):
        paths = {each["name"]: each.get("value") for each in container["env"]}
        wanted = [paths.get("HOLLOWCAST_TRUST"), paths.get("HOLLOWCAST_SIGNING_KEY")]
        return [path and source_of(spec, container, path) for path in wanted]

    def test_all_that_open_a_dataset_have_the_trust_file_and_each_writer_its_own_key(self):
        for name, expected in {
            "reader": ["hollowcast-trust", None],
            "producer": ["hollowcast-trust", "importer-key"],
            "controller": ["hollowcast-trust", "controller-key"],
            "feed": ["hollowcast-trust", "feed-key"],
            "kv": [None, None],
        }.items():
            spec = pod("signed", name)["spec"]
            self.assertEqual(self.sources(spec, spec["containers"][0]), expected, name)

    def test_the_sidecar_has_the_trust_file(self):
        spec = objects("signed", "Pod")["shop"]["spec"]
        self.assertEqual(self.sources(spec, spec["initContainers"][0]), ["hollowcast-trust", None])


class Access(unittest.TestCase):
    def http(self, release):
        return tomllib.loads(objects(release, "ConfigMap")["reader"]["data"]["serve.toml"])["http"]

    def test_readers_and_canaries_get_tokens_and_certificate_from_their_secrets(self):
        http = self.http("guarded")
        for name in "reader", "canary":
            spec = pod("guarded", name)["spec"]
            paths = http["tokens_file"], http["tls"]["certificate"], http["tls"]["key"]
            found = [source_of(spec, spec["containers"][0], path) for path in paths]
            self.assertEqual(found, ["reader-tokens", "reader-certificate", "reader-certificate"])

    def test_service_and_ingress_lead_to_tls(self):
        [port] = objects("guarded", "Service")["reader"]["spec"]["ports"]
        self.assertEqual((port["port"], port["appProtocol"], port["targetPort"]), (443, "https", "http"))
        [path] = objects("guarded", "Ingress")["reader"]["spec"]["rules"][0]["http"]["paths"]
        self.assertEqual(path["backend"]["service"]["port"], {"name": port["name"]})

    def test_readers_are_anonymous_only_by_choice(self):
        for release in "minimal", "guarded", "ingress", "kv", "load-balancer":
            listed = pod(release, "reader")["spec"]["containers"][0]["env"]
            consents = [each["value"] for each in listed if each["name"] == "HOLLOWCAST_HTTP_ALLOW_ANONYMOUS"]
            self.assertEqual(consents, ["true"] if release == "minimal" else [])
            # A reader of the last release may restart with this file.
            self.assertNotIn("allow_anonymous", self.http(release))

    def test_the_hosts_include_service_and_ingress(self):
        wanted = {"reference.internal", "data.example.com", "guarded-hollowcast-reader.default.svc"}
        self.assertLessEqual(wanted, set(self.http("guarded")["hosts"]))
        self.assertNotIn("hosts", self.http("ingress"))

    def test_anonymous_readers_know_the_names_of_their_service(self):
        self.assertIn("minimal-hollowcast-reader.default", self.http("minimal")["hosts"])

    def test_probes_go_where_monitoring_listens(self):
        for release, port in ("guarded", 9090), ("tokens", 9090), ("monitored", 9090), ("minimal", 8080):
            http, container = self.http(release), pod(release, "reader")["spec"]["containers"][0]
            self.assertEqual(http.get("operations_listen", http["listen"]), f"0.0.0.0:{port}")
            ports = {each["name"]: each["containerPort"] for each in container["ports"]}
            for probe in "readinessProbe", "livenessProbe":
                self.assertEqual(ports[container[probe]["httpGet"]["port"]], port, release)

    def test_prometheus_reaches_that_port_and_leaves_the_api_alone(self):
        others, readers = objects("guarded", "PodMonitor")["hollowcast"]["spec"]["podMetricsEndpoints"]
        self.assertEqual(readers, {"port": "operations"})
        self.assertEqual([(rule["action"], rule["regex"]) for rule in others["relabelings"]], [("drop", "reader")])
        self.assertIn({"port": "operations"}, objects("guarded", "NetworkPolicy")["hollowcast"]["spec"]["ingress"][-1]["ports"])


unittest.main(argv=sys.argv[:1])
