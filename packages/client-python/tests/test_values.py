import copy
import pickle
from decimal import Decimal

import pytest

import strongroom
from strongroom._types import encode


@pytest.mark.parametrize(
    ("urls", "printed"),
    [
        ("https://a:8200, https://[::1]:9200/", "Client(a:8202, [::1]:9202)"),
        ("http://127.0.0.1:8200", "Client(127.0.0.1:8202)"),
        ("https://a", "Client(a:8202)"),
    ],
)
def test_addresses_come_from_the_environment(monkeypatch, urls, printed):
    monkeypatch.setenv("VAULT_ADDR", urls)
    assert repr(strongroom.aio.Client()) == printed


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("ADDR", "http://127.0.0.1:8200,http://a:8200"),
        ("ADDR", "https://a:8200,"),
        ("ADDR", "https://a:65535"),
        ("TOKEN", "hunter2\n"),
        ("CACERT_BYTES", "hunter2"),
        ("CA_FINGERPRINT", "hunter2"),
        ("CACERT", "/dev/null"),
        ("CLIENT_KEY", "/dev/null"),
    ],
)
def test_invalid_settings_are_refused_without_their_values(monkeypatch, name, value):
    monkeypatch.setenv(f"STRONGROOM_{name}", value)
    with pytest.raises(strongroom.OptionsError) as caught:
        strongroom.aio.Client()
    assert "hunter2" not in str(caught.value)


def test_a_misspelt_option_is_refused():
    with pytest.raises(TypeError, match="adresses"):
        strongroom.Client(adresses=["a"])


@pytest.mark.parametrize("value", [float("nan"), Decimal("Infinity"), b"hunter2", {1: "hunter2"}, {"hunter2"}])
def test_values_that_json_cannot_express_are_refused(value):
    with pytest.raises(strongroom.OptionsError) as caught:
        encode({"a": value})
    assert "hunter2" not in str(caught.value)


def test_data_survives_encoding():
    members = {'"\n': [None, True, "ü\ud800", 10**30, Decimal("1.10"), {"a": Decimal("1E+400")}]}
    assert dict(strongroom.Data(encode(members))) == members


@pytest.mark.parametrize(
    "value",
    [
        strongroom.Event("put", "1", "a", 1, strongroom.Data(b'{"a": "hunter2"}')),
        strongroom.Credential("a", "hunter2", "", "", None),
        strongroom.Response(200, b"hunter2", strongroom.Data(b"")),
    ],
)
def test_secrets_are_copied_but_not_pickled(value):
    assert copy.deepcopy(value) == value
    with pytest.raises(TypeError, match="contains secrets"):
        pickle.dumps(value)
