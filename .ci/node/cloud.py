#!/usr/bin/env python3
"""Stand-ins for a cloud's load balancers and the cluster's DNS records.

Usage: cloud.py NODE_ADDRESS HOSTS_FILE DNSMASQ_PID

The LoadBalancer Service 10.96.A.B gets the address 10.200.A.B, which forwards to its node ports.
"""

import functools
import json
import os
import signal
import subprocess
import sys
import time
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Json = dict[str, Any]
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def call_api(path: str, patch: Json | None = None) -> Json:
    request = urllib.request.Request(
        "http://127.0.0.1:8001" + path,
        json.dumps(patch).encode() if patch else None,
        {"Content-Type": "application/merge-patch+json"},
        method="PATCH" if patch else "GET",
    )
    with HTTP.open(request, timeout=20) as response:
        return json.load(response)


def dns_records(service: Json) -> Iterator[str]:
    name, namespace = service["metadata"]["name"], service["metadata"]["namespace"]
    addresses = service["spec"].get("clusterIPs", [])
    if addresses == ["None"]:
        slices = call_api(
            f"/apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices"
            f"?labelSelector=kubernetes.io/service-name={name}"
        )
        endpoints = [endpoint for each in slices["items"] for endpoint in each["endpoints"] or []]
        addresses = [each["addresses"][0] for each in endpoints if each["conditions"].get("ready", True)]
    for address in addresses:
        yield f"{address} {name}.{namespace}.svc.cluster.local\n"


def external_address(service: Json) -> str:
    return service["spec"]["clusterIP"].replace("10.96.", "10.200.", 1)


def nat_rules(service: Json, node: str) -> Iterator[str]:
    for port in service["spec"]["ports"]:
        if "nodePort" in port:
            yield (
                f"-A PREROUTING -d {external_address(service)} -p {port['protocol']} --dport {port['port']}"
                f" -j DNAT --to-destination {node}:{port['nodePort']}\n"
            )


@functools.lru_cache(maxsize=1)
def load_records_if_changed(records: str, hosts: Path, dnsmasq: int) -> None:
    hosts.write_text(records)
    os.kill(dnsmasq, signal.SIGHUP)


@functools.lru_cache(maxsize=1)
def load_rules_if_changed(rules: str) -> None:
    tables = (
        f"*nat\n{rules}-A POSTROUTING ! -s 203.0.113.0/24 -j MASQUERADE\nCOMMIT\n"
        "*filter\n-A FORWARD -d 10.200.0.0/16 -p tcp -j REJECT --reject-with tcp-reset\nCOMMIT\n"
    )
    subprocess.run(["nsenter", "--net=/run/netns/cloud", "iptables-restore"], input=tables, text=True, check=True)


def publish_address(service: Json) -> None:
    """Does nothing until kube-proxy knows the Service, because a real cloud is slower than kube-proxy."""
    if f" {service['spec']['clusterIP']}/32 " in subprocess.check_output(["iptables-save", "-t", "nat"], text=True):
        call_api(
            "/api/v1/namespaces/{namespace}/services/{name}/status".format(**service["metadata"]),
            {"status": {"loadBalancer": {"ingress": [{"ip": external_address(service), "ipMode": "Proxy"}]}}},
        )


def synchronize(node: str, hosts: Path, dnsmasq: int) -> None:
    services = call_api("/api/v1/services")["items"]
    balancers = [each for each in services if each["spec"]["type"] == "LoadBalancer"]
    load_records_if_changed("".join(line for each in services for line in dns_records(each)), hosts, dnsmasq)
    load_rules_if_changed("".join(line for each in balancers for line in nat_rules(each, node)))
    for service in balancers:
        if not service["status"]["loadBalancer"]:
            publish_address(service)


if __name__ == "__main__":
    while True:
        time.sleep(1)
        try:
            synchronize(sys.argv[1], Path(sys.argv[2]), int(sys.argv[3]))
        except (OSError, subprocess.CalledProcessError) as error:
            print(error, flush=True)
