import json
import threading
import zipfile
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
from harness import PATIENCE, eventually, free_port

from messenger_sdk import NetworkError, NotFoundError, PermissionDeniedError, ProtocolError
from messenger_sdk.backend import Backend


@pytest.fixture
def backend(cluster, unique):
    return Backend(cluster.servers, cluster.run("key", "create", "--id", unique("backend"), "--scopes", "backend"), request_timeout=PATIENCE)


@pytest.fixture
def scripted():
    """Return the URL of a server, the responses that it will send, and the headers of the requests that it has received."""
    responses, requests = [], []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            requests.append(self.headers)
            status, body = responses.pop(0)
            self.send_response(status)
            self.send_header("Location", "/elsewhere")
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}", responses, requests
        server.shutdown()


def test_a_backend_manages_a_visit_in_one_tenant(backend, unique):
    north, south = backend.tenant(unique("north")), backend.tenant(unique("south"))
    user = north.upsert_user("sam", display_name="Sam Lee", role="participant", locked_fields=["display_name"])
    assert (user["role"], user["banned"]) == ("participant", False)
    with pytest.raises(PermissionDeniedError):
        north.acting_for("sam").request("PATCH", "/v1/users/me", {"display_name": "Dr Adams"})

    visit = north.create_thread("visit-42", ["sam"], admins=["adams"], title="Visit 42")["id"]
    assert north.create_thread("visit-42", ["sam"])["id"] == north.thread_by_external_id("visit-42")["id"] == visit
    assert [thread["external_id"] for thread in north.threads()] == ["visit-42"]
    assert list(south.threads()) == []
    with pytest.raises(NotFoundError):
        south.thread(visit)

    north.acting_for("sam").send(visit, "My knee hurts")
    north.add_members(visit, ["baker"], history=True)
    north.set_role(visit, "baker", "admin")
    north.remove_member(visit, "adams")
    north.send_system_message(visit, "Dr Baker has taken over")
    assert {member["user_id"]: member["role"] for member in north.members(visit)} == {"sam": "member", "baker": "admin"}
    texts = [message["content"] for message in north.acting_for("baker").messages(visit, page_size=1)]
    assert texts == ["Dr Baker has taken over", "My knee hurts"]

    north.delete_thread(visit)
    assert [thread["id"] for thread in north.deleted_threads()] == [visit]
    north.restore_thread(visit)
    eventually(lambda: len(list(north.members(visit))) == 2)
    external_id = next(thread["external_id"] for thread in north.threads() if thread["id"] == visit)
    north.delete_thread(visit)
    north.restore_thread_by_external_id(external_id)
    assert north.thread_by_external_id(external_id)["id"] == visit
    north.ban_user("sam")
    assert north.user("sam")["banned"]


def test_a_backend_measures_exports_and_erases_a_tenant(backend, unique, tmp_path):
    name = unique("clinic")
    clinic = backend.tenant(name)
    clinic.upsert_user("sam", display_name="Sam Lee")
    clinic.create_thread("visit-42", ["sam"])
    assert {"id": name} in backend.tenants()
    assert clinic.update_limits(storage_bytes=1_000_000) == clinic.limits() == {"storage_bytes": 1_000_000}
    assert clinic.usage()["threads"] == 1

    export = clinic.export_tenant()["id"]
    eventually(lambda: clinic.task(export)["url"])
    clinic.download_task(export, tmp_path / "export.zip")
    with zipfile.ZipFile(tmp_path / "export.zip") as archive:
        assert any(b"Sam Lee" in archive.read(entry) for entry in archive.namelist())

    clinic.erase_tenant(name)
    eventually(lambda: not list(clinic.threads()))


def test_retries_use_the_next_server_and_one_idempotency_key(scripted):
    url, responses, requests = scripted
    responses += [(503, {"code": "outcome_unknown"}), (202, {"id": "m"})]
    backend = Backend([f"http://127.0.0.1:{free_port()}", url], "mk_key")
    assert backend.tenant("north").acting_for("ann").send("t", "Hello") == {"id": "m"}
    (sent,) = {(each["Messenger-Tenant"], each["Messenger-User"], each["Idempotency-Key"]) for each in requests}
    assert (len(requests), sent[:2], len(sent[2])) == (2, ("north", "ann"), 32)


def test_an_error_reports_whether_an_earlier_attempt_may_have_had_effects(scripted):
    url, responses, _ = scripted
    responses += [(503, {"code": "outcome_unknown"}), (404, {"code": "not_found", "detail": "No such thread."})]
    with pytest.raises(NotFoundError) as raised:
        Backend(url, "mk_key").send("t", "Hello")
    assert (raised.value.code, raised.value.may_have_had_effects) == ("not_found", True)
    with pytest.raises(NetworkError) as raised:
        Backend(f"http://127.0.0.1:{free_port()}", "mk_key", request_timeout=0).send("t", "Hello")
    assert not raised.value.may_have_had_effects


def test_a_redirect_is_not_followed(scripted):
    url, responses, _ = scripted
    responses.append((302, None))
    with pytest.raises(ProtocolError, match="HTTP 302"):
        Backend(url, "mk_key").send("t", "Hello")


@pytest.mark.parametrize("tenant", [None, "", "a\nb"])
def test_a_missing_tenant_is_rejected_instead_of_omitted(tenant):
    with pytest.raises(ValueError, match="expected an id"):
        Backend("http://127.0.0.1:1", "mk_key").tenant(tenant)
