import { ConfigError } from "@strongroom/hcl/config";
import { describe, expect, it } from "vitest";
import { parseServerConfig, parseServerConfigs } from "./server-config.ts";

const HCL = `
# a node of three
ui            = true
api_addr      = "https://10.0.0.1:8200/"
cluster_addr  = "https://10.0.0.1:8201"
disable_mlock = true

storage "raft" {
  path    = "/var/lib/strongroom"
  node_id = "node-1" // for people
}

listener "tcp" {
  address       = "0.0.0.0:8200"
  tls_cert_file = "/etc/tls/cert.pem"
  tls_key_file  = "/etc/tls/key.pem"
  tls_min_version = "tls13"
  max_request_duration = "2m30s"
  telemetry { unauthenticated_metrics_access = "true" }
}
/* and one
   for this machine */
listener "tcp" { address = "127.0.0.1:8210", tls_disable = 1 }
max_lease_ttl = "10d"
default_lease_ttl = "1.5h"
`;

const JSON_SOURCE = JSON.stringify({
  ui: true,
  api_addr: "https://10.0.0.1:8200",
  cluster_addr: "https://10.0.0.1:8201",
  disable_mlock: true,
  storage: { raft: { path: "/var/lib/strongroom", node_id: "node-1" } },
  listener: [
    {
      tcp: {
        address: "0.0.0.0:8200",
        tls_cert_file: "/etc/tls/cert.pem",
        tls_key_file: "/etc/tls/key.pem",
        tls_min_version: "tls13",
        max_request_duration: 150,
        telemetry: [{ unauthenticated_metrics_access: true }],
      },
    },
    { tcp: { address: "127.0.0.1:8210", tls_disable: "true" } },
  ],
  max_lease_ttl: "240h",
  default_lease_ttl: "5400",
});

const MINIMAL = `storage "raft" { path = "/d" }\nlistener "tcp" {}\n`;

function errorOf(source: string): string {
  try {
    parseServerConfig(source);
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
  return "no error";
}

describe("parseServerConfig", () => {
  it("reads Vault's names from HCL", () => {
    const config = parseServerConfig(HCL);
    expect(config.storage).toEqual({
      path: "/var/lib/strongroom",
      nodeName: "node-1",
      retryJoin: [],
      heartbeatMs: 50,
      minFreeBytes: 268_435_456,
      electionMs: 300,
    });
    expect(config.listeners.map(({ host, port }) => `${host}:${port}`)).toEqual(["0.0.0.0:8200", "127.0.0.1:8210"]);
    expect(config.listeners[0]?.tls).toEqual({
      certFile: "/etc/tls/cert.pem",
      keyFile: "/etc/tls/key.pem",
      minVersion: "TLSv1.3",
      maxVersion: "TLSv1.3",
      reloadIntervalMs: 10_000,
      clientCaFile: undefined,
      requireClientCert: false,
    });
    expect(config.listeners[0]?.maxRequestDurationMs).toBe(150_000);
    expect(config.listeners[0]?.unauthenticatedMetrics).toBe(true);
    expect(config.listeners[1]?.tls).toBe("disabled");
    expect(config.apiAddress).toBe("https://10.0.0.1:8200");
    expect(config.maxLeaseTtlSeconds).toBe(864_000);
    expect(config.defaultLeaseTtlSeconds).toBe(5400);
    expect(config.warnings).toEqual([
      "line 6: disable_mlock in the configuration has no effect: memory is never locked; keep swap off or encrypted",
    ]);
  });

  it.each([
    [4096, true],
    [1_048_576, false],
    [2_097_152, true],
  ])("warns of a max_entry_size that does not apply: %i", (bytes, warns) => {
    const { warnings } = parseServerConfig(HCL.replace("node_id", `max_entry_size = ${bytes}\n  node_id`));
    expect(warnings.some((warning) => warning.includes("max_entry_size"))).toBe(warns);
  });

  it("reads the same configuration from JSON", () => {
    const { warnings: hclWarnings, ...fromHcl } = parseServerConfig(HCL);
    const { warnings: jsonWarnings, ...fromJson } = parseServerConfig(JSON_SOURCE);
    expect(fromJson).toEqual(fromHcl);
    expect(jsonWarnings).toHaveLength(hclWarnings.length);
  });

  it("uses Vault's defaults and a generated certificate for an empty listener", () => {
    const [listener] = parseServerConfig(MINIMAL).listeners;
    expect(listener).toEqual({
      host: "127.0.0.1",
      disableClientCerts: false,
      port: 8200,
      tls: "generated",
      clusterAddress: undefined,
      maxRequestBytes: 33_554_432,
      maxRequestDurationMs: 90_000,
      readHeaderTimeoutMs: 10_000,
      readTimeoutMs: 30_000,
      idleTimeoutMs: 300_000,
      maxConnections: 10_000,
      unauthenticatedMetrics: false,
      forwardedFor: undefined,
      proxyProtocol: undefined,
    });
  });

  it("reports errors with line and column", () => {
    const table: readonly (readonly [string, string])[] = [
      ['storage "raft" { path = }', 'line 1, column 25: expected a value, found "}"'],
      [`${MINIMAL}listner "tcp" {}`, 'line 3, column 1: the configuration has no key "listner"'],
      [`${MINIMAL}ui = "yes"`, "line 3, column 6: ui must be true or false"],
      [`${MINIMAL}ui = true\nui = true`, "line 4, column 1: ui is given twice"],
      [`${MINIMAL}api_addr = "10.0.0.1"`, "api_addr must be a URL such as https://host:8200"],
      [
        `${MINIMAL}max_lease_ttl = "1 fortnight"`,
        'line 3, column 17: max_lease_ttl must be a duration such as "90s" or "1h"',
      ],
      ['storage "consul" {}', 'line 1, column 9: storage "consul" is not supported; use storage "raft" { path = "…" }'],
      ['listener "tcp" {}', 'the configuration needs storage "raft" { path = "…" }'],
      ['storage "raft" { path = "/d" }', 'the configuration needs a listener "tcp" { … }'],
      ['storage "raft" { path = "/d"', "line 1, column 29: expected a name, found the end of the file"],
      ['a = "x\ny"', "line 1, column 5: the string does not end on its line"],
      ['a = "\\q"', "line 1, column 5: \\q is not a valid escape"],
      ["a = <<E\nx", "line 1, column 5: the heredoc <<E does not end"],
      ["/* never", "line 1, column 1: the comment does not end"],
      ["a = [1 2]", 'line 1, column 8: expected , or ], found "2"'],
      ['{"a": 1,, }', 'line 1, column 9: expected a name in quotes, found ","'],
      ['{"a": 1} x', 'line 1, column 10: expected the end of the file, found "x"'],
      [
        'storage "raft" { path = "/d" }\nlistener "tcp" { tls_cert_file = "c" }',
        'line 2, column 16: listener "tcp" needs both tls_cert_file and tls_key_file',
      ],
      [
        'storage "raft" { path = "/d" }\nlistener "tcp" { tls_alt_names = ["lb:8200"] }',
        'line 2, column 18: tls_alt_names must be host names or IP addresses, without a port or a wildcard: "lb:8200" is neither',
      ],
      [
        'storage "raft" { path = "/d" }\nlistener "tcp" { tls_alt_names = "lb"\ntls_disable = true }',
        "line 2, column 18: tls_alt_names is for a generated certificate, which this listener does not use",
      ],
      [
        'storage "raft" { path = "/d" }\nlistener "tcp" { address = "::1:8200" }',
        'line 2, column 16: the address "::1:8200" is not host:port',
      ],
    ];
    for (const [source, message] of table) expect(errorOf(source), source).toBe(message);
  });

  it("merges files and names the one that cannot be parsed", () => {
    const config = parseServerConfigs([
      { name: "a.hcl", source: 'storage "raft" { path = "/d" }' },
      { name: "b.json", source: '{"listener": {"tcp": {"address": "[::1]:9000"}}}' },
    ]);
    expect(config.listeners[0]).toMatchObject({ host: "::1", port: 9000 });
    expect(() => parseServerConfigs([{ name: "c.hcl", source: "= 1" }])).toThrow(
      'c.hcl: line 1, column 1: expected a name, found "="',
    );
  });

  it("names the file of an unknown key", () => {
    const good = { name: "a.hcl", source: 'storage "raft" { path = "/d" }' };
    const bad = { name: "b.hcl", source: '\nworkers = "many"\nlistener "tcp" {}' };
    expect(() => parseServerConfigs([good, bad])).toThrow("b.hcl: line 2, column 11: workers must be");
    expect(() => parseServerConfigs([bad])).toThrow("b.hcl: the configuration needs storage");
    expect(() => parseServerConfigs([good])).toThrow("a.hcl: the configuration needs a listener");
  });
});

describe("configurations of Vault and OpenBao", () => {
  const withListener = (keys: string) => `storage "raft" { path = "/d" }\nlistener "tcp" {\n${keys} }\n`;

  it("accept a log level in any spelling", () => {
    const levels = ["INFO", "err", "Notice", "warning", "trace", ""].map(
      (level) => parseServerConfig(`${MINIMAL}log_level = "${level}"`).logLevel,
    );
    expect(levels).toEqual(["info", "error", "info", "warn", "debug", "info"]);
  });

  it("are overridden by the environment", () => {
    const overrides = { apiAddress: "https://a:1/", clusterAddress: "a:2", raftPath: "/e", raftNodeId: "e" };
    const config = parseServerConfig(`storage "raft" {}\nlistener "tcp" {}\napi_addr = "https://b:1"`, overrides);
    expect(config).toMatchObject({ apiAddress: "https://a:1", clusterAddress: "a:2" });
    expect(config.storage).toMatchObject({ path: "/e", nodeName: "e" });
  });

  it("set lockouts for all types of auth mounts or for one", () => {
    const { userLockout } = parseServerConfig(`${MINIMAL}
      user_lockout "all" { lockout_threshold = "3" lockout_duration = "10m" }
      user_lockout "userpass" { lockout_threshold = 25 disable_lockout = false }`);
    expect(userLockout).toEqual({
      approle: { thresholdCount: 3, durationSeconds: 600 },
      ldap: { thresholdCount: 3, durationSeconds: 600 },
      okta: { thresholdCount: 3, durationSeconds: 600 },
      radius: { thresholdCount: 3, durationSeconds: 600 },
      userpass: { thresholdCount: 25, durationSeconds: 600, disabled: false },
    });
    const zeros = `${MINIMAL}user_lockout "all" { lockout_threshold = 0 lockout_duration = "0s" }`;
    expect(parseServerConfig(zeros).userLockout).toEqual({ approle: {}, ldap: {}, okta: {}, radius: {}, userpass: {} });
    expect(errorOf(`${MINIMAL}user_lockout "oidc" {}`)).toContain('user_lockout "oidc" is not known');
  });

  it("declare audit devices", () => {
    const { auditDevices } = parseServerConfig(
      `${MINIMAL}audit "file" "to-disk" { description = "all" options { file_path = "/a.log" hmac_accessor = false } }`,
    );
    const options = { file_path: "/a.log", hmac_accessor: "false" };
    expect(auditDevices).toEqual([{ type: "file", path: "to-disk/", description: "all", local: false, options }]);
    expect(errorOf(`${MINIMAL}audit "file" "x" {}`)).toContain("line 3");
  });

  it("accept request limits like Vault", () => {
    const sizeOf = (size: number) =>
      parseServerConfig(withListener(`max_request_size = ${size}`)).listeners[0]?.maxRequestBytes;
    expect([0, -1, 2048].map(sizeOf)).toEqual([33_554_432, 268_435_456, 2048]);
    const { listeners } = parseServerConfig(
      `${MINIMAL}listener "tcp" { max_request_duration = "5s" }\ndefault_max_request_duration = "20s"`,
    );
    expect(listeners.map(({ maxRequestDurationMs }) => maxRequestDurationMs)).toEqual([20_000, 5_000]);
    const [unset] = parseServerConfig(withListener('max_request_duration = 0 tls_max_version = ""')).listeners;
    expect(unset?.maxRequestDurationMs).toBe(90_000);
  });

  it("name the proxies whose X-Forwarded-For counts, with Vault's defaults", () => {
    const [listener] = parseServerConfig(
      withListener('x_forwarded_for_authorized_addrs = "10.0.0.0/8, ::1" x_forwarded_for_hop_skips = "1"'),
    ).listeners;
    expect(listener?.forwardedFor).toEqual({
      authorized: ["10.0.0.0/8", "::1"],
      hopSkips: 1,
      rejectNotAuthorized: true,
      rejectNotPresent: true,
    });
    expect(errorOf(withListener('x_forwarded_for_authorized_addrs = ["proxy"]'))).toContain("addresses and networks");
  });

  it("name the load balancers that speak the PROXY protocol", () => {
    const [listener] = parseServerConfig(
      withListener('proxy_protocol_behavior = "deny_unauthorized" proxy_protocol_authorized_addrs = ["10.0.0.1"]'),
    ).listeners;
    expect(listener?.proxyProtocol).toEqual({ behavior: "deny_unauthorized", authorized: ["10.0.0.1"] });
    expect(errorOf(withListener('proxy_protocol_behavior = "allow_authorized"'))).toContain("authorized_addrs");
  });

  it.each([
    ['tls_disable = true tls_cert_file = "c"', "certificate files are not used"],
    [
      'tls_cert_file = "c" tls_key_file = "k" tls_require_and_verify_client_cert = true',
      "name yours in tls_client_ca_file",
    ],
    ['tls_max_version = "tls11"', "tls_max_version is tls12"],
    ['tls_min_version = "tls10"', "tls_min_version is tls12"],
    ["max_request_size = -1", "max_request_size is 268435456"],
    ['custom_response_headers { "default" = { "X-A" = ["b"] } }', "custom_response_headers"],
    ["redact_version = true", "redact_version"],
    ["telemetry { disallow_metrics = true }", "disallow_metrics"],
  ])("start with a warning for %s", (keys, warning) => {
    const { warnings } = parseServerConfig(withListener(keys));
    expect(warnings).toHaveLength(1);
    expect(warnings[0]).toMatch(/^line 3: /);
    expect(warnings[0]).toContain(warning);
  });

  it.each([
    ['chroot_namespace = "a"', "chroot_namespace is not supported: every listener serves all namespaces"],
    ['tls_acme_domains = ["a"]', "tls_acme_domains is not supported"],
    ["telemetry { metrics_only = true }", "metrics_only is not supported"],
    ["tls_disable = true tls_require_and_verify_client_cert = true", "disables TLS and requires client certificates"],
    ['tls_min_version = "tls13" tls_max_version = "tls12"', "above its tls_max_version"],
  ])("are refused with %s, since security depends on it", (keys, reason) => {
    expect(errorOf(withListener(keys))).toContain(reason);
  });

  it("accept Prometheus' settings, and warn about other sinks", () => {
    const telemetry = 'telemetry { prometheus_retention_time = "30s" disable_hostname = true }\n';
    expect(parseServerConfig(MINIMAL + telemetry).warnings).toEqual([]);
    const { warnings } = parseServerConfig(`${MINIMAL}telemetry { statsd_address = "127.0.0.1:8125" }`);
    expect(warnings[0]).toContain("statsd_address in telemetry has no effect");
  });

  it.each(["storage", "backend"])("name the type of a missing %s", (key) => {
    expect(errorOf(`${key} "inmem" {}\nlistener "tcp" {}`)).toContain(
      `${key} "inmem" is not supported; use storage "raft"`,
    );
  });
});

describe("limits", () => {
  it("has the limits that it names", () => {
    const { limits } = parseServerConfig(`${MINIMAL}limits {\n streams = 500\n audit_rate = 2000000\n }`);
    expect(limits).toEqual({ streams: 500, audit: 2_000_000 });
  });

  it.each([
    ["limits { response_memory = 1024 }", "response_memory"],
    ["limits { stream = 500 }", "stream"],
    ["limits {}\nlimits {}", "only one"],
  ])("refuses %j", (block, text) => {
    expect(errorOf(MINIMAL + block)).toContain(text);
  });
});

describe("audit_stream", () => {
  it("has defaults, and accepts its keys", () => {
    expect(parseServerConfig(MINIMAL).audit).toEqual({
      path: undefined,
      fsync: false,
      segmentBytes: 64 * 1024 * 1024,
      segmentAgeMs: 86_400_000,
      retentionBytes: undefined,
      retentionAgeMs: 30 * 86_400_000,
      fileDirectories: [],
    });
    const section = `audit_stream { path = "/a" fsync = true segment_size = 1048576 segment_age = "1h"
      retention_size = 4194304 retention_age = "2d" file_directories = ["/var/log/x"] }`;
    expect(parseServerConfig(MINIMAL + section).audit).toEqual({
      path: "/a",
      fsync: true,
      segmentBytes: 1_048_576,
      segmentAgeMs: 3_600_000,
      retentionBytes: 4_194_304,
      retentionAgeMs: 172_800_000,
      fileDirectories: ["/var/log/x"],
    });
  });

  it.each([
    ['path = "relative"', "must be absolute"],
    ['file_directories = ["relative"]', "must be absolute"],
    ['file_directories = "/a"', "list of strings"],
    ["retention_size = 67108864", "twice its segment_size"],
    ['nosuch = "x"', "nosuch"],
  ])("refuses %s", (line, problem) => {
    expect(errorOf(`${MINIMAL}audit_stream { ${line} }`)).toContain(problem);
  });
});
