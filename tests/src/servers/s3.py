"""An S3 store in memory, with one bucket; ends with its standard input."""

import json
import logging
import os
import sys
import urllib.request

from moto.moto_server.threaded_moto_server import ThreadedMotoServer

logging.getLogger("werkzeug").setLevel(logging.WARNING)
server = ThreadedMotoServer(ip_address="127.0.0.1", port=0, verbose=False)
server.start()
host, port = server.get_host_and_port()
bucket = json.loads(os.environ["SERVER"])["bucket"]
urllib.request.urlopen(urllib.request.Request(f"http://{host}:{port}/{bucket}", method="PUT")).close()
print(json.dumps({"port": port}), flush=True)
sys.stdin.read()
