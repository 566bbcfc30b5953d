"""Renders the chart under unusual names, as a subchart, and with an autoscaler. Needs helm."""

import base64
import json
import re
import shutil
import subprocess
import tempfile
import tomllib
import unittest
from pathlib import Path
from typing import Any

import yaml

CHART = Path(__file__).resolve().parent.parent
# The rules of Kubernetes for label values, for most names, and for the names of two kinds. A StatefulSet adds
# 11 characters to its name for a label of its pods.
LABEL = r"^[A-Za-z0-9]([-\w.]{0,61}[A-Za-z0-9])?$"
NAME = r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
STRICT_NAMES = {"Service": r"^[a-z][-a-z0-9]{0,62}$", "StatefulSet": r"^[-a-z0-9]{1,52}$"}
Object = dict[str, Any]


class StrictLoader(yaml.CSafeLoader):
    """Refuses a repeated key, as Flux does. Helm keeps the last one."""

    def construct_mapping(self, node: yaml.MappingNode, deep: bool = False) -> dict[Any, Any]:
        mapping = super().construct_mapping(node, deep)
        if len(mapping) < len(node.value):
            raise ValueError(f"a key is repeated in {[key.value for key, _ in node.value]}")
        return mapping


def example(name: str) -> Object:
    return dict(yaml.safe_load((CHART / f"ci/{name}-values.yaml").read_text()))


def render(release: str, values: Object, chart: Path = CHART) -> list[Object]:
    command = ["helm", "template", release, str(chart), "--kube-version=1.30", "--values=-"]
    helm = subprocess.run(command, input=json.dumps(values), text=True, capture_output=True, check=False)
    if helm.returncode:
        raise ValueError(helm.stderr)
    return [each for each in yaml.load_all(helm.stdout, StrictLoader) if each]


def named(objects: list[Object], *kinds: str) -> dict[str, Object]:
    return {each["metadata"]["name"]: each for each in objects if each["kind"] in kinds}


def pod_labels(each: Object) -> Object:
    return dict(each.get("spec", {}).get("template", each)["metadata"]["labels"])


class Names(unittest.TestCase):
    def assert_valid(self, objects: list[Object]) -> None:
        for each in objects:
            self.assertRegex(each["metadata"]["name"], NAME)
            self.assertRegex(each["metadata"]["name"], STRICT_NAMES.get(each["kind"], NAME))
            for value in (each["metadata"]["labels"] | pod_labels(each)).values():
                self.assertRegex(value, LABEL)

    def test_any_release_name_works(self) -> None:
        ingress_values = {"host": "*.example.com", "allowPlaintext": True}
        values = example("own-pods") | {"reader": example("parts")["reader"], "ingress": ingress_values}
        for release in "123", "true", "v1.2", "1" * 53, "a" * 35, "a" * 49 + ".b", "a" * 48 + "--b":
            with self.subTest(release):
                objects = render(release, values)
                self.assert_valid(objects)
                services, [ingress] = named(objects, "Service"), named(objects, "Ingress").values()
                self.assertIn(ingress["spec"]["rules"][0]["http"]["paths"][0]["backend"]["service"]["name"], services)
                for name, pods in named(objects, "StatefulSet").items():
                    self.assertIn(pods["spec"]["serviceName"], services)
                    self.assertIn(f'"{name}-0.{pods["spec"]["serviceName"]}.', str(named(objects, "ConfigMap")))

    def test_any_chart_version_works(self) -> None:
        for version in "1.2.3+4f2a9c", "1.2.3-" + "a" * 45 + "+" + "b" * 20:
            with tempfile.TemporaryDirectory() as folder:
                chart = shutil.copytree(CHART, Path(folder, "hollowcast"))
                description = {"apiVersion": "v2", "name": "hollowcast", "version": version, "appVersion": version}
                (chart / "Chart.yaml").write_text(json.dumps(description))
                self.assert_valid(render("shop", example("minimal"), chart))

    def test_names_of_existing_objects_may_look_like_numbers(self) -> None:
        def rendered(name: str) -> str:
            values = example("kv-own-certificates")
            values["kv"]["storage"] = {"className": name}
            values["reader"] = {"serviceAccount": name, "secrets": [name], "tlsSecret": name}
            values["ingress"] = {"host": "example.com", "className": name, "tlsSecret": name}
            return str(render("shop", values))

        self.assertTrue(rendered("2027") == rendered("existing").replace("'existing'", "'2027'"))

    def test_monitoring_labels_replace_those_of_the_chart(self) -> None:
        labels = {"app.kubernetes.io/instance": "prometheus", "grafana_dashboard": "1"}
        objects = render("shop", example("minimal") | {"monitoring": {"enabled": True, "labels": labels}})
        for kind in "PodMonitor", "PrometheusRule":
            self.assertLessEqual(labels.items(), named(objects, kind)["shop-hollowcast"]["metadata"]["labels"].items())
        dashboard = named(objects, "ConfigMap")["shop-hollowcast-dashboard"]
        self.assertLessEqual(labels.items(), dashboard["metadata"]["labels"].items())

    def test_valid_names_stay(self) -> None:
        for release, kind, name in [
            ("1.2", "Deployment", "1.2-hollowcast-producer"),
            ("a" * 53, "Service", "a" * 50 + "-reader"),
            ("a" * 38, "StatefulSet", "a" * 38 + "-hollowcast-kv"),
        ]:
            self.assertIn(name, named(render(release, example("own-pods")), kind))

    def test_an_override_with_the_default_name_changes_nothing(self) -> None:
        values = example("minimal")
        for override in {"fullnameOverride": "shop-hollowcast"}, {"nameOverride": "hollowcast"}:
            self.assertEqual(render("shop", values | override), render("shop", values))


class Subcharts(unittest.TestCase):
    def render(self, release: str, **overrides: Object) -> list[Object]:
        with tempfile.TemporaryDirectory() as folder:
            shutil.copytree(CHART, Path(folder, "charts/hollowcast"))
            dependencies = [{"name": "hollowcast", "version": "*", "alias": alias} for alias in overrides]
            description = {"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": dependencies}
            Path(folder, "Chart.yaml").write_text(json.dumps(description))
            return render(release, {alias: example("own-pods") | own for alias, own in overrides.items()}, Path(folder))

    def test_overrides_separate_names_and_selectors(self) -> None:
        for release in "prices-stock", "a" * 53:
            objects = self.render(
                release, a={}, b={"nameOverride": "prices"}, c={"nameOverride": "stock"}, d={"fullnameOverride": release}
            )
            self.assertEqual(len({(each["kind"], each["metadata"]["name"]) for each in objects}), len(objects))
            workloads = named(objects, "Deployment", "StatefulSet").values()
            for each in objects:
                spec = each.get("spec", {})
                if selector := spec.get("selector") or spec.get("podSelector"):
                    wanted = [(key, [value]) for key, value in selector.get("matchLabels", selector).items()]
                    wanted += [(rule["key"], rule["values"]) for rule in selector.get("matchExpressions", [])]
                    found = [one for one in workloads if all(pod_labels(one)[key] in values for key, values in wanted)]
                    charts = {one["metadata"]["labels"]["helm.sh/chart"] for one in found}
                    self.assertEqual(charts, {each["metadata"]["labels"]["helm.sh/chart"]})

    def test_equal_names_are_refused(self) -> None:
        with self.assertRaisesRegex(ValueError, "nameOverride"):
            self.render("shop", prices={}, stock={})

    def test_an_alias_renames_nothing(self) -> None:
        self.assertIn("shop-hollowcast-reader", named(self.render("shop", prices={}), "Deployment"))


class Autoscaling(unittest.TestCase):
    def test_the_autoscaler_alone_counts_the_readers(self) -> None:
        objects = render("shop", example("autoscaled"))
        scaler = named(objects, "HorizontalPodAutoscaler")["prices-reader"]["spec"]
        self.assertEqual((scaler["minReplicas"], scaler["maxReplicas"]), (2, 20))
        self.assertEqual(scaler["metrics"][0]["containerResource"]["target"]["averageUtilization"], 60)
        self.assertNotIn("replicas", named(objects, "Deployment")[scaler["scaleTargetRef"]["name"]]["spec"])

    def test_null_leaves_the_count_out_and_zero_does_not(self) -> None:
        for replicas, expected in (None, "absent"), (0, 0):
            objects = render("shop", example("minimal") | {"reader": {"replicas": replicas, "allowAnonymous": True}})
            [readers] = named(objects, "Deployment").values()
            self.assertEqual(readers["spec"].get("replicas", "absent"), expected)
            self.assertFalse(named(objects, "HorizontalPodAutoscaler"))


class Headers(unittest.TestCase):
    def test_only_a_secret_has_their_values(self) -> None:
        objects, name = render("hollowcast", example("rollouts")), "hollowcast-controller"
        [secret] = named(objects, "Secret").values()
        self.assertNotIn("acme-tenant", str(objects))
        variables = {key: base64.b64decode(value).decode() for key, value in secret["data"].items()}
        self.assertEqual(variables, {"HOLLOWCAST_CHECK_ERRORS_HEADER_X_SCOPE_ORGID": "acme-tenant"})
        rollout = tomllib.loads(named(objects, "ConfigMap")[name]["data"]["rollout.toml"])["rollout"]
        self.assertEqual(rollout["prometheus"][0]["headers"], {"X-Scope-OrgID": ""})
        sources = named(objects, "Deployment")[name]["spec"]["template"]["spec"]["containers"][0]["envFrom"]
        self.assertEqual([each["secretRef"]["name"] for each in sources], [secret["metadata"]["name"], "check-tokens"])

    def test_a_new_value_starts_new_pods(self) -> None:
        values = example("rollouts")
        before = named(render("shop", values), "Deployment")
        values["controller"]["config"]["rollout"]["prometheus"][0]["headers"]["X-Scope-OrgID"] = "other"
        self.assertNotEqual(named(render("shop", values), "Deployment"), before)


class FirstDeployment(unittest.TestCase):
    """The files of docs/first-deployment.md fit the chart and each other."""

    def setUp(self) -> None:
        self.page = (CHART.parent.parent / "docs/first-deployment.md").read_text()
        self.files = dict(re.findall(r"```yaml (\S+)\n(.*?)```", self.page, re.DOTALL))
        self.values = yaml.safe_load(self.files["airports.yaml"])

    def test_the_commands_name_objects_that_exist(self) -> None:
        objects = [*render("hollowcast", self.values), *yaml.safe_load_all(self.files["checkout.yaml"])]
        pods = [each["spec"]["template"]["spec"] for each in named(objects, "Deployment").values()]
        accounts = {pod["serviceAccountName"] for pod in pods}
        self.assertEqual(set(re.findall(r"^assign (\S+)", self.page, re.MULTILINE)), accounts)
        self.assertLessEqual(accounts, set(named(objects, "ServiceAccount")))
        for kind in "Deployment", "Service":
            names = re.findall(rf"^kubectl .* {kind.lower()}/(\S+)", self.page, re.MULTILINE)
            self.assertEqual(set(names), set(named(objects, kind)))

    def test_each_role_gets_its_own_keys(self) -> None:
        keys = yaml.safe_load(self.files["keys.yaml"])
        values = self.values | keys | {role: self.values[role] | keys[role] for role in ("reader", "producer")}
        for variable in self.values["env"]:
            self.assertIn(variable, values["env"])
        deployments = named(render("hollowcast", values), "Deployment")
        for role, secret in ("reader", "consumer-keys"), ("producer", "producer-keys"):
            [container] = deployments[f"hollowcast-{role}"]["spec"]["template"]["spec"]["containers"]
            self.assertEqual(container["envFrom"], [{"secretRef": {"name": secret}}])


if __name__ == "__main__":
    unittest.main()
