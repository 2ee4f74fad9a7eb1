import { CA, newCertificate, newEcKey } from "@strongroom/x509/testing";
import { describe, expect, it } from "vitest";
import { type ConnectionDetails, NEW_CONNECTION, settingsOf } from "../../connection-row.ts";
import { readTarget } from "./target.ts";

const ca = newCertificate("/CN=ca", { extensions: [CA] });
const client = newCertificate("/CN=client", { by: ca });
const ISSUED = { certificate: client.cert, private_key: client.key, ca_chain: [ca.cert] };

function read(given: ConnectionDetails, password = "s3cret") {
  const row = { ...NEW_CONNECTION, password, details: { hosts: "db.test", username: "ada", ...given } };
  return readTarget(settingsOf({ name: "main", row, mount: { mayUseNodeCredentials: false } }));
}

describe("the settings for Cassandra", () => {
  it("have defaults, and bounded timeouts", () => {
    const hosts = [{ host: "db.test", port: 9042 }];
    expect(read({})).toMatchObject({
      hosts,
      consistency: "quorum",
      connectTimeoutMs: 5000,
      keepAliveMs: 0,
      tls: undefined,
    });
    const given = { hosts: "a, b:1", port: 2, consistency: "local_one", connect_timeout: "2h", socket_keep_alive: 3 };
    expect(read(given)).toMatchObject({
      hosts: [
        { host: "a", port: 2 },
        { host: "b", port: 1 },
      ],
      consistency: "localOne",
      connectTimeoutMs: 3_600_000,
      keepAliveMs: 3000,
    });
  });

  it.each([
    [{ tls: true, tls_min_version: "tls13" }, { minVersion: "TLSv1.3" }],
    [{ insecure_tls: true }, { insecure: true }],
    [{ tls_skip_verify: true }, { insecure: true }],
    [{ tls_server_name: "db" }, { serverName: "db" }],
    [{ pem_bundle: ca.cert }, { ca: ca.cert }],
    [{ pem_bundle: client.key + client.cert }, { cert: client.cert, key: client.key }],
    [{ pem_bundle: ca.cert + client.key + client.cert }, { ca: ca.cert, cert: client.cert + ca.cert, key: client.key }],
    [{ pem_json: JSON.stringify(ISSUED) }, { ca: ca.cert, cert: client.cert + ca.cert, key: client.key }],
    [{ pem_json: JSON.stringify({ data: { issuing_ca: ca.cert } }) }, { ca: ca.cert }],
  ])("turn TLS on with any of its settings (%#)", (given, expected) => {
    expect(read(given).tls).toEqual({ insecure: false, minVersion: "TLSv1.2", ...expected });
  });

  it.each([
    ["hosts cannot be empty", { hosts: " " }],
    ["hosts must be names", { hosts: "a:70000" }],
    ["username cannot be empty", { username: "" }],
    ["consistency must be one of", { consistency: "most" }],
    ["connect_timeout must be a duration", { connect_timeout: "soon" }],
    ["tls_min_version must be one of", { tls_min_version: "ssl3" }],
    ["not both", { pem_bundle: ca.cert, pem_json: "{}" }],
    ["must hold certificates", { pem_json: "{}" }],
    ["must hold certificates", { pem_bundle: ca.cert + newEcKey() }],
  ])("are refused with: %s", (reason, given) => {
    expect(() => read(given)).toThrow(reason);
  });

  it("need a password", () => {
    expect(() => read({}, "")).toThrow("password cannot be empty");
  });
});
