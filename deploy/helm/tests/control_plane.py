"""Runs etcd, kube-apiserver and kube-controller-manager on loopback."""

import json
import os
import secrets
import ssl
import subprocess
import time
import urllib.request
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

SERVER = "https://127.0.0.1:6443"


def run(*command: str, stdin: str = "", error: str | None = None) -> str:
    """Returns a command's output. With `error`, the command must fail with that text."""
    result = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=600, check=False)
    expected = result.returncode == 0 if error is None else result.returncode != 0 and error in result.stderr
    assert expected, f"{command} exited with {result.returncode}:\n{result.stdout}{result.stderr}"
    return result.stdout


def until(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + 180
    while time.monotonic() < deadline:
        with suppress(OSError):
            if condition():
                return
        time.sleep(0.5)
    raise AssertionError(f"timed out waiting until {what}")


class ControlPlane:
    def __init__(self, work: Path, binary: str) -> None:
        self.work = work
        self.token = secrets.token_hex()
        run(binary, "cert", "ca", f"--dir={work}")
        run(binary, "cert", "node", f"--dir={work}", "--cluster", "1" * 32, "--node=1", "--host=127.0.0.1")
        self.tls = ssl.create_default_context(cafile=work / "ca.pem")
        (work / "tokens").write_text(f"{self.token},admin,admin,system:masters\n")
        config = {
            "clusters": [{"name": "test", "cluster": {"server": SERVER, "certificate-authority": f"{work}/ca.pem"}}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "current-context": "test",
        }
        (work / "kubeconfig").touch(0o600)
        (work / "kubeconfig").write_text(json.dumps(config))
        os.environ.update(KUBECONFIG=f"{work}/kubeconfig", KUBECACHEDIR=f"{work}/cache")
        self.start("etcd", f"--data-dir={work}/etcd")
        self.start(
            "kube-apiserver",
            "--etcd-servers=http://127.0.0.1:2379",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            "--service-cluster-ip-range=10.0.0.0/24",
            f"--tls-cert-file={work}/node-1.pem",
            f"--tls-private-key-file={work}/node-1.key",
            f"--token-auth-file={work}/tokens",
            f"--service-account-issuer={SERVER}",
            f"--service-account-key-file={work}/node-1.pem",
            f"--service-account-signing-key-file={work}/node-1.key",
        )
        until("the API server responds", lambda: self.request(""))
        self.start(
            "kube-controller-manager",
            f"--kubeconfig={work}/kubeconfig",
            "--leader-elect=false",
            "--secure-port=0",
            "--controllers=statefulset,job,disruption,garbagecollector,serviceaccount,pvc-protection",
        )
        run("kubectl", "label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted")
        until("the controllers run", lambda: self.request("/serviceaccounts/default"))

    def start(self, *command: str) -> None:
        with (self.work / f"{command[0]}.log").open("w") as log:
            subprocess.Popen(command, stdout=log, stderr=log)

    def request(self, path: str, method: str = "GET", body: object = None) -> Any:
        """Sends a request to the core API of the default namespace."""
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": kind}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"{SERVER}/api/v1/namespaces/default{path}", data, headers, method=method)
        with urllib.request.urlopen(request, context=self.tls, timeout=30) as response:
            return json.load(response)
