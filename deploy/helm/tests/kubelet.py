"""Replaces the scheduler and the kubelet: runs each pod's containers as processes under bubblewrap.

A container has its own command, environment, user and volumes, and a read-only root with the host's /usr.
Pods share one network, so messenger-N listens on the address that `address` returns. An image's tag selects the binary.
"""

import base64
import json
import os
import signal
import subprocess
import time
import urllib.request
from contextlib import suppress
from pathlib import Path
from typing import Any

from control_plane import ControlPlane


def address(pod: str) -> str:
    return f"127.0.1.{int(pod.removeprefix('messenger-')) + 1}"


class Pod:
    def __init__(self, api: ControlPlane, images: dict[str, str], resource: Any) -> None:
        self.api, self.images = api, images
        self.name, self.spec = resource["metadata"]["name"], resource["spec"]
        self.fields = {f"metadata.labels['{key}']": value for key, value in resource["metadata"]["labels"].items()}
        self.fields["metadata.name"] = self.name
        self.directory: Path = api.work / resource["metadata"]["uid"]
        self.containers = self.spec.get("initContainers", []) + self.spec["containers"]
        self.volumes: dict[str, Path] = {}
        self.status: object = None
        self.terminating = False
        self.project_volumes()
        self.start()

    def secret(self, name: str) -> dict[str, str]:
        data = self.api.request(f"/secrets/{name}")["data"]
        return {key: base64.b64decode(value).decode() for key, value in data.items()}

    def project_volumes(self) -> None:
        self.projected_at = time.monotonic()
        for volume in self.spec["volumes"]:
            directory, files = self.directory / volume["name"], {}
            if claim := volume.get("persistentVolumeClaim"):
                claim = self.api.request(f"/persistentvolumeclaims/{claim['claimName']}")
                directory = self.api.work / claim["metadata"]["uid"]
            elif secret := volume.get("secret"):
                files = self.secret(secret["secretName"])
                files = {item["path"]: files[item["key"]] for item in secret.get("items", [])} or files
            elif "emptyDir" not in volume:
                files = self.api.request(f"/configmaps/{volume['configMap']['name']}")["data"]
            directory.mkdir(parents=True, exist_ok=True)
            self.volumes[volume["name"]] = directory
            for name, text in files.items():
                if not (directory / name).exists() or (directory / name).read_text() != text:
                    (directory / ".new").write_text(text)
                    (directory / ".new").chmod((volume.get("secret") or volume["configMap"])["defaultMode"])
                    (directory / ".new").replace(directory / name)

    def environment(self) -> dict[str, str]:
        variables = {"PATH": "/image:/usr/bin", "MESSENGER_CONFIG": "/etc/messenger/node.toml"}
        for source in self.containers[0].get("envFrom", []):
            secret = self.secret(source["secretRef"]["name"])
            variables |= {source.get("prefix", "") + name: value for name, value in secret.items()}
        for variable in self.containers[0]["env"]:
            source = variable.get("valueFrom", {})
            if reference := source.get("configMapKeyRef"):
                value = self.api.request(f"/configmaps/{reference['name']}")["data"][reference["key"]]
            elif "fieldRef" in source:
                value = self.fields.get(source["fieldRef"]["fieldPath"], "")
            else:
                value = variable.get("value", "").replace("$(POD_NAME)", self.name)
            variables[variable["name"]] = value
        if "MESSENGER_LISTEN_IP" in variables:
            variables["MESSENGER_LISTEN_IP"] = address(self.name)
        return variables

    def sandbox(self) -> list[str]:
        """The prefix of a command that runs in the current container."""
        container = self.containers[0]
        command = ["bwrap", "--unshare-user", "--unshare-pid", "--as-pid-1", "--clearenv", "--dev", "/dev"]
        command += ["--uid", str(self.spec["securityContext"]["runAsUser"]), "--cap-drop", "ALL"]
        # A development binary loads RocksDB from the cache.
        for path in ["/usr", "/lib", "/lib64", "/proc", "/etc/ssl/certs", f"{Path.home()}/.cache/messenger"]:
            command += ["--ro-bind-try", path, path]
        command += ["--ro-bind", f"{self.api.work}/hosts", "/etc/hosts"]
        command += ["--ro-bind", self.images[container["image"].rpartition(":")[2]], "/image/messenger"]
        for mount in container["volumeMounts"]:
            below = mount.get("subPath") or mount.get("subPathExpr", "").replace("$(POD_NAME)", self.name)
            source = str(self.volumes[mount["name"]] / below)
            command += ["--ro-bind" if mount.get("readOnly") else "--bind", source, mount["mountPath"]]
        for name, value in self.environment().items():
            command += ["--setenv", name, value]
        return [*command, "--remount-ro", "/"]

    def start(self) -> None:
        command = self.containers[0].get("command", ["messenger"]) + self.containers[0].get("args", [])
        with (self.api.work / f"{self.name}.log").open("a") as log, (self.directory / "info").open("w") as info:
            command = [*self.sandbox(), "--info-fd", str(info.fileno()), *command]
            self.process = subprocess.Popen(command, stdout=log, stderr=log, pass_fds=[info.fileno()])
        self.started_at = time.monotonic()

    def is_ready(self) -> bool:
        if probe := self.containers[0].get("readinessProbe", {}).get("httpGet"):
            ports = {port["name"]: port["containerPort"] for port in self.containers[0]["ports"]}
            url = f"http://{address(self.name)}:{ports[probe['port']]}{probe['path']}"
            with suppress(OSError), urllib.request.urlopen(url, timeout=2):
                return True
        return False

    def synchronize(self, deleted: bool) -> None:
        code, phase = self.process.poll(), "Running"
        if code is None:
            if deleted and not self.terminating:
                os.kill(json.loads((self.directory / "info").read_text())["child-pid"], signal.SIGTERM)
                self.terminating = True
        elif deleted:
            self.api.request(f"/pods/{self.name}?gracePeriodSeconds=0", "DELETE")
            return
        elif code == 0 and len(self.containers) > 1:
            self.containers.pop(0)
            self.start()
        elif self.spec["restartPolicy"] == "Never":
            phase = "Failed" if code else "Succeeded"
        elif time.monotonic() > self.started_at + 10:
            self.start()
        status = {"phase": phase, "conditions": [{"type": "Ready", "status": str(self.is_ready())}]}
        if status != self.status:
            self.api.request(f"/pods/{self.name}/status", "PATCH", {"status": status})
            self.status = status
        if time.monotonic() > self.projected_at + 5:
            self.project_volumes()


class Kubelet:
    def __init__(self, api: ControlPlane, images: dict[str, str]) -> None:
        self.api, self.images = api, images
        self.pods: dict[str, Pod] = {}
        hosts = [f"{address(f'messenger-{index}')} messenger-{index}.messenger\n" for index in range(8)]
        (api.work / "hosts").write_text("".join(hosts))

    def run(self) -> None:
        while True:
            for resource in self.api.request("/pods")["items"]:
                try:
                    self.synchronize(resource)
                except (OSError, json.JSONDecodeError) as error:
                    # For example, a Secret does not exist yet. The next round retries.
                    with (self.api.work / "kubelet.log").open("a") as log:
                        print(resource["metadata"]["name"], error, file=log)
            time.sleep(0.5)

    def synchronize(self, resource: Any) -> None:
        name = resource["metadata"]["name"]
        if "nodeName" not in resource["spec"]:
            self.api.request(f"/pods/{name}/binding", "POST", {"metadata": {"name": name}, "target": {"name": name}})
            # Kubernetes 1.35 copies this label from the machine.
            if index := resource["metadata"]["labels"].get("apps.kubernetes.io/pod-index"):
                labels = {"topology.kubernetes.io/zone": f"zone-{int(index) % 3}"}
                resource = self.api.request(f"/pods/{name}", "PATCH", {"metadata": {"labels": labels}})
        if name not in self.pods or self.pods[name].directory.name != resource["metadata"]["uid"]:
            self.pods[name] = Pod(self.api, self.images, resource)
        self.pods[name].synchronize("deletionTimestamp" in resource["metadata"])
