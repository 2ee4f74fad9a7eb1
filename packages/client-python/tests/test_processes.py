import subprocess
import sys
from pathlib import Path

import pytest

import strongroom

PATCH = "import gevent.monkey; gevent.monkey.patch_all()\n"

FORKING = """
import asyncio, os, strongroom, strongroom.aio

def in_child(work):
    if (pid := os.fork()) == 0:
        try:
            work()
            os._exit(0)
        finally:
            import traceback; traceback.print_exc()
            os._exit(1)
    assert os.waitpid(pid, 0)[1] == 0

def refused(call):
    try:
        call()
    except strongroom.OptionsError as error:
        return type(error).__name__

def use_inherited():
    kv.put("inherited", {})
    assert refused(lambda: rotating.current) == refused(rotating.rotate) == "ForkError"
    parent.close()

def use_own():
    assert refused(lambda: kv.put("closed", {})) == "OptionsError"
    with strongroom.Client() as client:
        client.kv().put("own", {})

with strongroom.Client() as parent, parent.database().rotating_static("role") as rotating:
    kv = parent.kv()
    kv.put("before", {})
    for _ in range(3):
        in_child(use_inherited)
        kv.put("after", {})
in_child(use_own)
"""

BUSY = """
import os, signal, threading, strongroom

def write():
    while not done:
        client.kv().put("parent", {})

client, done = strongroom.Client(timeout=60), False
writers = [threading.Thread(target=write) for _ in range(2)]
for writer in writers:
    writer.start()
try:
    for _ in range(8):
        client.kv().put("parent", {})
        if (pid := os.fork()) == 0:
            signal.alarm(60)
            client.kv().put("child", {})
            os._exit(0)
        assert os.waitpid(pid, 0)[1] == 0
finally:
    done = True
"""

GREENLETS = """
import asyncio, gevent, pytest, strongroom

def write(client):
    for _ in range(10):
        client.kv().put("a", {})
        with pytest.raises(RuntimeError, match="no running event loop"):
            asyncio.get_running_loop()

with strongroom.Client() as first, strongroom.Client() as second:
    gevent.joinall([gevent.spawn(write, client) for client in (first, second, first)], raise_error=True)
"""

LOGIN = """
import gevent, strongroom

def secret_id():
    hubs.append(gevent.get_hub())
    gevent.sleep(0.01)
    raise LookupError("the source has failed")

hubs = []
try:
    strongroom.Client(auth=strongroom.auth.approle("role", secret_id))
except strongroom.OptionsError as error:
    assert "the source has failed" in str(error)
assert hubs == [gevent.get_hub()]
"""

CLOSING = """
import gevent, os, strongroom

def open_files():
    with strongroom.Client() as client:
        client.kv().put("a", {})
        return len(os.listdir("/dev/fd"))

counts = [open_files() for _ in range(20)]
assert min(counts[10:]) <= max(counts[:3]), counts
assert gevent.wait(timeout=60)
"""


def run(script):
    command, folder = [sys.executable, "-c", script], Path(strongroom.__file__).parents[1]
    result = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False, timeout=120)
    assert result.returncode == 0, result.stderr
    assert "Traceback" not in result.stderr


@pytest.mark.parametrize("start", ["", PATCH], ids=["threads", "gevent"])
def test_a_forked_process_gets_a_connection_of_its_own(node, start):
    run(start + FORKING)
    assert len(set(node.keys) - {""}) == 8


def test_a_process_can_fork_while_its_threads_make_calls(node):
    run(BUSY)
    assert sum(b"child" in request for request in node.requests) == 8
    assert len(node.keys) == len(set(node.keys))


def test_greenlets_share_clients_and_see_no_event_loop(node):
    run(PATCH + GREENLETS)
    assert len(set(node.keys)) == 30


def test_the_source_of_a_login_runs_among_the_greenlets_of_the_application(node):
    run(PATCH + LOGIN)


def test_a_closed_client_leaves_no_file_or_greenlet_behind(node):
    run(PATCH + CLOSING)


def test_threads_of_eventlet_are_refused_by_name(node, monkeypatch):
    monkeypatch.setitem(sys.modules, "eventlet.patcher", type("Patcher", (), {"is_monkey_patched": lambda name: True}))
    with pytest.raises(strongroom.OptionsError, match="eventlet"):
        strongroom.Client()
