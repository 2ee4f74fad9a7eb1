import asyncio
import concurrent.futures
import os
import signal
import threading
import traceback
import uuid

import pytest

import strongroom.aio
from strongroom.v1 import kv_pb2


def code_of(call, *args):
    try:
        call(*args)
    except strongroom.StrongroomError as error:
        return error.code


@pytest.mark.parametrize(
    ("script", "code"),
    [
        ("lost outcome_unknown not_committed", None),
        ("reset sealed", "outcome_unknown"),
        ("lost sealed", "outcome_unknown"),
        ("lost permission_denied", "outcome_unknown"),
        ("lost idempotency_key_expired", "outcome_unknown"),
        ("lost check_and_set_mismatch", "check_and_set_mismatch"),
        ("overloaded sealed", "sealed"),
        ("audit_outcome_unknown audit_unavailable", "outcome_unknown"),
        ("closing audit_unavailable", "audit_unavailable"),
        ("closing disk_full", "disk_full"),
    ],
)
def test_a_write_keeps_its_key_and_its_doubt(node, script, code):
    node.script = script.split()
    with strongroom.Client() as client:
        assert code_of(client.kv().put, "a", {}) == code
    assert len(node.keys) > 1
    assert [uuid.UUID(key).version for key in set(node.keys)] == [7]


def test_a_node_that_cannot_audit_is_passed_over(node, monkeypatch):
    address = os.environ["VAULT_ADDR"]
    monkeypatch.setenv("VAULT_ADDR", f"{address},{address.replace('127.0.0.1', 'localhost')}")
    node.script = ["audit_unavailable"]
    with strongroom.Client() as client:
        assert code_of(client.kv().put, "a", {}) is None


@pytest.mark.parametrize(
    ("path", "code"),
    [("sys/step-down", "outcome_unknown"), ("team/sys/auth/a", "outcome_unknown"), ("sys/mounts/kv", None)],
)
def test_a_write_is_not_repeated_if_its_path_ignores_keys(node, path, code):
    node.script = ["lost"]
    with strongroom.Client() as client:
        assert code_of(client.write, path) == code


def test_each_call_is_sent_once_if_batches_are_refused(node):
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


def test_each_thread_gets_the_result_of_its_own_call(node):
    def missing(path):
        with pytest.raises(strongroom.NotFoundError) as caught:
            client.kv().get(path)
        return caught.value.path.removeprefix("secret/data/")

    with strongroom.Client() as client, concurrent.futures.ThreadPoolExecutor(16) as threads:
        paths = [f"path-{index}" for index in range(100)]
        assert list(threads.map(missing, paths)) == paths


def test_an_interrupted_call_leaves_the_client_usable(node):
    def interrupt(*_):
        if node.requests:
            signal.setitimer(signal.ITIMER_REAL, 0)
            raise KeyboardInterrupt

    node.script = ["unavailable"] * 10_000
    previous = signal.signal(signal.SIGALRM, interrupt)
    with strongroom.Client(timeout=3600) as client:
        signal.setitimer(signal.ITIMER_REAL, 0.05, 0.05)
        with pytest.raises(KeyboardInterrupt):
            client.kv().get("a")
        signal.signal(signal.SIGALRM, previous)
        node.script = ["permission_denied"] * 10
        assert code_of(client.kv().get, "a") == "permission_denied"


def test_a_second_event_loop_is_refused(node):
    client = strongroom.aio.Client(cache=strongroom.Cache())
    asyncio.run(client.kv().put("a", {}))
    with pytest.raises(strongroom.OptionsError, match="another event loop"):
        asyncio.run(client.kv().get("a"))
    asyncio.run(client.close())


def test_the_first_report_does_not_wait(node, monkeypatch):
    reported = threading.Event()

    def respond(request, _):
        if b"sys/consumer-reports" in request:
            reported.set()
            return b""
        return kv_pb2.GetResponse(data=b"{}").SerializeToString()

    async def read():
        async with strongroom.aio.Client(consumer=strongroom.Consumer(instance="first")) as client:
            await client.kv().get("a")
            assert await asyncio.to_thread(reported.wait, 60)

    node.respond, sleep = respond, asyncio.sleep
    monkeypatch.setattr(asyncio, "sleep", lambda seconds: sleep(seconds and 86_400))  # No pause ends.
    asyncio.run(read())


def test_one_path_is_not_taken_for_a_list_of_letters(node):
    with strongroom.Client() as client:
        assert code_of(client.kv().get_many, "app") == "client_options"


@pytest.mark.parametrize("work", ["read", "write", "watch", "login"])
def test_the_variables_of_a_traceback_show_no_credential(node, monkeypatch, work):
    def fail():
        with strongroom.Client(**({"auth": strongroom.auth.approle("a", "hunter2")} if work == "login" else {})) as c:
            {"read": c.read, "write": c.write, "watch": lambda path: next(c.kv().watch(path))}[work]("a")

    monkeypatch.setenv("VAULT_TOKEN", "hunter2")
    node.script = ["lost", "permission_denied"]
    with pytest.raises(strongroom.StrongroomError) as caught:
        fail()
    printed = traceback.TracebackException.from_exception(caught.value, capture_locals=True).format()
    assert "hunter2" not in "".join(part for part in printed if __file__ not in part)
