"""Runs every dashboard query against Grafana's Prometheus data source in compose.yaml, and checks the alert rules.

Usage: observe.py CONFIGURATION (the output of docker compose config --format json)"""
import json
import os
import sys
import time
import urllib.parse
import urllib.request

import yaml

# These metrics exist only in a cluster, in a mirror, or after errors.
OPTIONAL_METRICS = (
    "headrace_bookie_probe_",
    "headrace_bus_",
    "headrace_cluster_",
    "headrace_controller_failures_",
    "headrace_disk_sync_",
    "headrace_mirror_",
    "headrace_store_rejections_",
)

project = json.load(open(sys.argv[1]))
content = {name: yaml.safe_load(config["content"]) for name, config in project["configs"].items()}
address = content["grafana-source"]["datasources"][0]["url"]
folder = content["grafana-dashboards"]["providers"][0]["options"]["path"]
[dashboard] = [volume["source"] for volume in project["services"]["grafana"]["volumes"] if os.path.dirname(volume["target"]) == folder]
queries = {target["expr"] for panel in json.load(open(dashboard))["panels"] for target in panel.get("targets", [])}


def api_get(path, **parameters):
    with urllib.request.urlopen(f"{address}/api/v1/{path}?{urllib.parse.urlencode(parameters)}") as response:
        return json.load(response)["data"]


empty = queries
end = time.monotonic() + 300
while missing := {query for query in empty if not any(name in query for name in OPTIONAL_METRICS)}:
    if time.monotonic() > end:
        sys.exit("no data for " + "\n".join(missing))
    time.sleep(1)
    empty = {query for query in empty if not api_get("query", query=query)["result"]}
rules = [rule for group in api_get("rules")["groups"] for rule in group["rules"]]
wrong = [rule for rule in rules if rule["health"] == "err" or rule["state"] == "firing"]
print(f"{len(queries) - len(empty)} of {len(queries)} queries returned data; {len(rules)} alerts, failing or firing: {wrong}")
sys.exit(bool(wrong) or not rules)
