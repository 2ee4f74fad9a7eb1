import asyncio
import subprocess
import sys
import threading
import uuid
from pathlib import Path

import pytest

import strongroom.aio


def code_of(call, *args):
    try:
        call(*args)
    except strongroom.StrongroomError as error:
        return error.code


@pytest.mark.parametrize(
    ("script", "code"),
    [
        ("lost outcome_unknown not_committed", None),
        ("lost sealed", "outcome_unknown"),
        ("lost permission_denied", "outcome_unknown"),
        ("lost idempotency_key_expired", "outcome_unknown"),
        ("lost check_and_set_mismatch", "check_and_set_mismatch"),
        ("overloaded sealed", "sealed"),
        ("closing disk_full", "disk_full"),
    ],
)
def test_a_write_keeps_its_key_and_its_doubt(node, script, code):
    node.script = script.split()
    with strongroom.Client() as client:
        assert code_of(client.kv().put, "a", {}) == code
    assert len(node.keys) > 1
    assert [uuid.UUID(key).version for key in set(node.keys)] == [7]


@pytest.mark.parametrize(
    ("path", "code"),
    [("sys/step-down", "outcome_unknown"), ("team/sys/rotate", "outcome_unknown"), ("sys/mounts/kv", None)],
)
def test_a_write_is_not_repeated_if_its_path_ignores_keys(node, path, code):
    node.script = ["lost"]
    with strongroom.Client() as client:
        assert code_of(client.write, path) == code


def test_a_server_without_batches_gets_each_call_once(node):
    async def write():
        async with strongroom.aio.Client() as client:
            await asyncio.gather(*(client.kv().put("a", {}) for _ in range(100)))

    asyncio.run(write())
    assert len(node.keys) == len(set(node.keys)) == 100


def test_a_block_has_its_own_time_limit(node):
    node.script = ["unavailable"] * 10_000
    with strongroom.Client(timeout=3600) as client, strongroom.timeout(0.2):
        assert code_of(client.kv().get, "a") == "unavailable"


def test_a_closed_client_refuses_calls_and_has_no_thread(node):
    with strongroom.Client() as client:
        client.kv().put("a", {})
    client.close()
    assert code_of(client.kv().put, "a", {}) == "client_options"
    assert "strongroom" not in [thread.name for thread in threading.enumerate()]


FORKING = """
import os, sys, strongroom

def in_child(work):
    if (pid := os.fork()) == 0:
        work()
        os._exit(0)
    assert os.waitpid(pid, 0)[1] == 0

def use_inherited():
    try:
        parent.kv().put("inherited", {})
    except strongroom.ForkError:
        return parent.close()
    sys.exit("the child has used its parent's client")

def use_own():
    with strongroom.Client() as client:
        client.kv().put("child", {})

with strongroom.Client() as parent:
    parent.kv().put("before", {})
    in_child(use_inherited)
    parent.kv().put("after", {})
in_child(use_own)
"""


def test_a_child_process_needs_its_own_client(node):
    subprocess.run([sys.executable, "-c", FORKING], cwd=Path(strongroom.__file__).parents[1], check=True, timeout=120)
    assert len(set(node.keys)) == 3
