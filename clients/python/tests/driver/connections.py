"""Keys and certificates from files, an application with a health port, and the names in `.test`."""

import asyncio
import socket
import threading
import time
from pathlib import Path
from typing import Any

import schedd
from driver.protocol import MS, Json

OPERATIONS = ("startApplication", "stopApplication", "releaseJobs")

applications: dict[str, tuple[schedd.Worker, threading.Event]] = {}


def to_security_options(c: Json) -> Json:
    key = Path(c["apiKeyFile"]).read_text if "apiKeyFile" in c else c["apiKey"] or None
    return {"api_key": key, "tls": "tlsFiles" in c and schedd.TlsFiles(**c["tlsFiles"])}


async def run(c: Json) -> None:
    if c["op"] == "startApplication":
        options = {"endpoints": c["rest"], "namespace": c["namespace"], **to_security_options(c)}
        app = schedd.App("probed", timeout=c["deadlineMs"] * MS, **options)
        released = threading.Event()
        app.job(name="hold")(lambda: released.wait())
        health = {"health_port": c["healthPort"], "health_host": "127.0.0.1"}
        worker = app.worker(concurrency=1, capture_logging=False, **health)
        applications[c["session"]] = worker, released
        await asyncio.to_thread(worker.start)
    elif c["op"] == "stopApplication":
        await asyncio.to_thread(applications[c["session"]][0].stop)
    else:
        applications[c["session"]][1].set()


resolve_real_name = socket.getaddrinfo


def resolve_name(host: Any, *rest: Any, **options: Any) -> Any:
    if not str(host).endswith(".test"):
        return resolve_real_name(host, *rest, **options)
    labels = host.split(".")[:-1]
    if labels[0] == "slow":
        time.sleep(1.5)
    addresses = [label.replace("-", ".") for label in labels if label != "slow"]
    return [info for one in addresses for info in resolve_real_name(one, *rest, **options)]


socket.getaddrinfo = resolve_name
