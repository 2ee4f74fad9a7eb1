import contextlib
import http.server
import json
import subprocess
import sys
import threading
from pathlib import Path

import pytest

import strongroom
from strongroom._clouds.azure import arc_token
from strongroom._errors import no_response, refusal
from strongroom._keeper import Causes
from strongroom._refusals import Refusals


def rejected(code, subcode=""):
    error = refusal(code, "refused", subcode)
    error._rejected = True
    return error


DAY = 86_400
WRONG, LOCKED = rejected("invalid_request"), rejected("permission_denied")
UNCOUNTED = rejected("invalid_request", "not_counted")


@pytest.mark.parametrize(
    ("field", "steps"),
    [
        ("secret_id", [(None, 0), (WRONG, DAY), (LOCKED, 4 * DAY), (WRONG, 16 * DAY), (WRONG, 16 * DAY)]),
        ("secret_id", [(WRONG, 960), (WRONG, 3840), (UNCOUNTED, 150)]),
        ("password", [(None, 0), (WRONG, 960), (None, 0), (WRONG, 960)]),
        ("secret_id", [(LOCKED, 1), (LOCKED, 2), (WRONG, 960)]),
        ("secret_id", [(None, 0), (UNCOUNTED, 1), (UNCOUNTED, 2)]),
        ("secret_id", [(None, 0), (rejected("namespace_not_found"), 1), (None, 0)]),
        ("jwt", [(WRONG, pause) for pause in (1, 2, 4, 8, 15, 15)]),
        ("secret_id", [(refusal("sealed", ""), 0), (refusal("internal", ""), 0), (None, 0)]),
    ],
)
def test_a_refused_credential_is_sent_again_only_after_its_pause(field, steps):
    now = 0
    refusals = Refusals(lambda: now)

    def is_sent(value, answer):
        sent = False
        with contextlib.suppress(strongroom.StrongroomError), refusals.attempt("login", {field: value}):
            sent = True
            if answer is not None:
                raise answer
        return sent

    for answer, pause in steps:
        assert is_sent("old", answer)
        now += pause - 0.125
        assert pause == 0 or not is_sent("old", answer)
        now += pause + 0.125
    assert is_sent("old", WRONG)
    assert is_sent("new", None)


def test_each_cause_is_logged_once(caplog):
    causes = Causes()
    outages = [no_response(name, "", sent=False, untrusted=name == "ca") for name in ("n1", "n2", "ca", "n2", "ca")]
    for error in outages + [strongroom.OptionsError(text) for text in "aab"]:
        causes.warn("failed", error)
    causes.clear()
    causes.warn("failed", outages[1])
    assert [message.split()[1] for message in caplog.messages] == ["n1", "ca", "a", "b", "n2"]


def test_only_a_login_imports_the_sdk_of_a_cloud():
    program = "import sys, strongroom; strongroom.auth.aws(); print({'botocore', 'cryptography'} & set(sys.modules))"
    assert subprocess.check_output([sys.executable, "-c", program], cwd=Path(__file__).parents[1] / "src") == b"set()\n"


def test_a_login_names_the_extra_that_it_lacks(node, monkeypatch):
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")
    monkeypatch.setitem(sys.modules, "botocore", None)
    with pytest.raises(strongroom.OptionsError, match="the extra aws"):
        strongroom.Client(auth=strongroom.auth.aws())


@pytest.mark.parametrize("name", ["keys/a.key", "keys/refused.key", "keys/a.txt", "a.key", "keys/../a.key"])
def test_the_agent_of_azure_arc_gets_only_its_keys(tmp_path, name):
    class Agent(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            proof = self.headers["Authorization"]
            self.send_response(200 if proof and "refused" not in name else 401)
            self.send_header("WWW-Authenticate", f"Basic realm={tmp_path / name}")
            self.end_headers()
            self.wfile.write(json.dumps({"access_token": proof}).encode())

    (keys := tmp_path / "keys").mkdir()
    (tmp_path / name).write_text("hunter2\n")
    with http.server.HTTPServer(("127.0.0.1", 0), Agent) as agent, contextlib.ExitStack() as stack:
        threading.Thread(target=agent.serve_forever, args=[0.01]).start()
        stack.callback(agent.shutdown)
        url = f"http://127.0.0.1:{agent.server_port}"
        if name == "keys/a.key":
            assert arc_token(url, keys) == "Basic hunter2"
        else:
            with pytest.raises(OSError, match="Basic …" if "refused" in name else "no key in"):
                arc_token(url, keys)
