"""Generates a client from the description of the HTTP API, and reads with it.

Usage: python3 generated_client.py GENERATOR DESCRIPTION CLIENT URL
GENERATOR is the folder of the generator, DESCRIPTION the file openapi.json, CLIENT a folder for the client, URL that of `hollowcast serve`.
"""

import subprocess
import sys

generator, description, folder, url = sys.argv[1:]
program = ["java", "-jar", f"{generator}/openapi-generator-cli.jar", "generate", "--generator-name", "python"]
options = ["--input-spec", description, "--output", folder, "--package-name", "hollowcast_client"]
generation = subprocess.run([*program, *options], capture_output=True, text=True)
if generation.returncode != 0:
    sys.exit(generation.stdout + generation.stderr)

sys.path[:0] = [generator, folder]
from hollowcast_client import ApiClient, Configuration, DatasetsApi, RecordsApi  # noqa: E402

client = ApiClient(Configuration(host=url))
datasets, records = DatasetsApi(client), RecordsApi(client)
print("datasets:", [dataset.name for dataset in datasets.datasets().datasets])
print("records:", datasets.timeline("airports").versions[0].types[0].records)
print("key:", datasets.dataset_schema("airports").types[0].key)
print("record:", records.record("airports", "Airport", "EDDF")["city"])
print("search:", records.search("airports", "Airport", q="frankfurt").matches)
print("history:", records.history("airports", "Airport", "EDDF").changes[0].version)
for version in (1, "latest", "2999-01-01T00:00:00+01:00"):
    print("at", version, records.record("airports", "Airport", "EDDF", version=version)["city"])
