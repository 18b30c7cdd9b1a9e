"""A SAML identity provider made of pysaml2, which signs with xmlsec1.

GET /metadata returns its metadata, and GET /publish?keys=a,b selects the certificates in it.
GET /sso takes a request in the HTTP-Redirect binding, verifies its signature, and returns the fields of the response form as JSON.
Its further parameters select the user and how the response differs from a normal one.
"""

import base64
import datetime
import json
import os
import sys
import threading
import traceback
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit
from urllib.request import ProxyHandler, build_opener

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from saml2 import BINDING_HTTP_REDIRECT, saml, xmldsig
from saml2.config import IdPConfig
from saml2.metadata import entity_descriptor
from saml2.server import Server

SETTINGS = json.loads(os.environ["SERVER"])
FOLDER = Path(SETTINGS["folder"])
ISSUER = "urn:example:idp"


def make_key(name):
    key = rsa.generate_private_key(public_exponent=65537, key_size=2048)
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
    now, days = datetime.datetime.now(datetime.timezone.utc), 10 if name == "old" else 365  # noqa: UP017 (Python 3.10)
    builder = x509.CertificateBuilder(subject, subject, key.public_key(), 1, now, now + datetime.timedelta(days=days))
    pem = serialization.Encoding.PEM
    (FOLDER / f"{name}.pem").write_bytes(builder.sign(key, hashes.SHA256()).public_bytes(pem))
    (FOLDER / f"{name}.key").write_bytes(key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()))


def config(keys, minutes=5, service_metadata=None):
    role = {
        "endpoints": {"single_sign_on_service": [(f"http://127.0.0.1:{server.server_port}/sso", BINDING_HTTP_REDIRECT)]},
        "want_authn_requests_signed": True,
        "policy": {"default": {"lifetime": {"minutes": minutes}, "name_form": saml.NAME_FORMAT_URI}},
    }
    settings = {
        "entityid": ISSUER,
        "service": {"idp": role},
        "key_file": str(FOLDER / f"{keys[0]}.key"),
        "cert_file": str(FOLDER / f"{keys[0]}.pem"),
        "additional_cert_files": [str(FOLDER / f"{name}.pem") for name in keys[1:]],
        "metadata": {"inline": [service_metadata] if service_metadata else []},
    }
    return IdPConfig().load(settings)


def publish(keys):
    """Builds the metadata in advance, because that can take longer than a node waits for it."""
    server.metadata = str(entity_descriptor(config(keys)))


def respond(query):
    service_metadata = build_opener(ProxyHandler({})).open(query["metadata"], timeout=30).read().decode()
    idp = Server(config=config([query.get("key", "old")], int(query.get("minutes", 5)), service_metadata))
    signature = {"relay_state": query["RelayState"], "sigalg": query["SigAlg"], "signature": query["Signature"]}
    request = idp.parse_authn_request(query["SAMLRequest"], BINDING_HTTP_REDIRECT, **signature).message
    arguments = idp.response_args(request)
    arguments.pop("binding", None)
    arguments["sp_entity_id"] = query.get("audience", arguments["sp_entity_id"])
    user, signed, sha1 = query["user"], query.get("sign", "assertion"), "sha1" in query
    name_format = saml.NAMEID_FORMAT_TRANSIENT if "transient" in query else saml.NAMEID_FORMAT_PERSISTENT
    response = idp.create_authn_response(
        {"uid": [user], "mail": [f"{user}@corp.example"], "givenName": ["Zoë"], "sn": ["O'Lee & Co"]},
        name_id=saml.NameID(format=name_format, text=f"id-{user}"),
        authn={"class_ref": saml.AUTHN_PASSWORD},
        sign_assertion=signed in ("assertion", "both"),
        sign_response=signed in ("response", "both"),
        sign_alg=xmldsig.SIG_RSA_SHA1 if sha1 else xmldsig.SIG_RSA_SHA256,
        digest_alg=xmldsig.DIGEST_SHA1 if sha1 else xmldsig.DIGEST_SHA256,
        **arguments,
    )
    return json.dumps({"SAMLResponse": base64.b64encode(str(response).encode()).decode(), "RelayState": query["RelayState"]})


class Provider(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        url = urlsplit(self.path)
        query, status = dict(parse_qsl(url.query)), 200
        try:
            if url.path == "/publish":
                publish(query["keys"].split(","))
            body = respond(query) if url.path == "/sso" else server.metadata
        except Exception:  # noqa: BLE001 (the response contains the traceback)
            status, body = 500, traceback.format_exc()
        self.send_response(status)
        self.send_header("Content-Type", "application/json" if url.path == "/sso" else "application/xml")
        self.send_header("Content-Length", str(len(body.encode())))
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_):
        pass


for key_name in ("old", "new", "stranger", "service"):
    make_key(key_name)
server = ThreadingHTTPServer(("127.0.0.1", 0), Provider)
publish(["old"])
threading.Thread(target=server.serve_forever, daemon=True).start()
print(json.dumps({"port": server.server_port}), flush=True)
sys.stdin.read()
