import { LOGIN_TYPES, MACHINE_LOGINS } from "@strongroom/delivery";
import { ConfigError } from "@strongroom/hcl/config";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type AgentConfig, type Overrides, parseAgentConfig } from "./agent-config.ts";
import { changedBlocks } from "./changed-blocks.ts";

const METHOD = 'method "token_file" { config = { token_file_path = "t" } }';
const LOGIN = `auto_auth { ${METHOD} }\n`;
const TEMPLATE = 'template { contents = "x", destination = "out" }\n';

function parse(
  sources: string | readonly string[],
  overrides: Overrides = {},
  program: "agent" | "proxy" = "agent",
): AgentConfig {
  const files = [sources].flat().map((source, index) => ({ name: `${index}.hcl`, source }));
  return parseAgentConfig(files, { program, overrides, environment: {} });
}

describe("parseAgentConfig", () => {
  it.each(MACHINE_LOGINS)("reads each key that the login %s declares", (type) => {
    const { required = [], optional = [] } = LOGIN_TYPES[type]?.agentKeys ?? {};
    const values: Record<string, unknown> = { type: "iam", jwt_exp: 5 };
    const keys = [...required, ...optional].map((key) => [key, key.startsWith("remove_") || (values[key] ?? "x")]);
    const source = JSON.stringify({ auto_auth: { method: [{ type, config: Object.fromEntries(keys) }] } });
    expect(() => parse([source, TEMPLATE])).not.toThrow();
  });

  it("reads every spelling of a block alike", () => {
    const method = { type: "kubernetes", mount_path: "auth/k8s/", config: { role: "app" } };
    const sink = { type: "file", config: { path: "sink", mode: 0o600 } };
    const spellings = [
      'auto_auth { method "kubernetes" { mount_path = "auth/k8s", config = { role = "app" } } sink "file" { config { path = "sink", mode = 0600 } } }',
      'auto_auth { method { type = "kubernetes", mount_path = "k8s", config { role = "app" } } sinks { sink { type = "file", config = { path = "sink", mode = "0600" } } } }',
      JSON.stringify({ auto_auth: { method, sink: [sink] } }),
      JSON.stringify({ auto_auth: { method: [method], sinks: [{ sink }] } }),
    ];
    const [first, ...others] = spellings.map((source) => parse(source).autoAuth);
    expect(first).toMatchObject({ method: { mount: "k8s" }, sinks: [{ path: "sink", mode: 0o600 }] });
    for (const other of others) expect(other).toEqual(first);
  });

  it("joins files, and lets flags and variables win", () => {
    const files = [
      'vault { addresses = ["https://a:8200/", "https://b:8200"], ca_cert = "ca" }',
      "vault { retry { num_retries = -1 } }",
      LOGIN,
      TEMPLATE,
    ];
    expect(parse(files).cluster).toMatchObject({
      addresses: ["https://a:8200", "https://b:8200"],
      caCert: "ca",
      retries: 0,
    });
    expect(parse(files, { address: "https://c, https://d", caPath: "cas" }).cluster).toMatchObject({
      addresses: ["https://c", "https://d"],
      caCert: undefined,
      caPath: "cas",
    });
  });

  it.each([
    ['signal { process_name = "nginx" }', { reaction: { signal: "SIGHUP", processName: "nginx" } }],
    ['http { url = "http://127.0.0.1:1/a" }', { reaction: { kind: "http", method: "POST", timeoutMs: 30_000 } }],
    ['command = "a b"', { reaction: { command: ["/bin/sh", "-c", "a b"], timeoutMs: 30_000 } }],
    ['exec = { command = ["a", "b c"], timeout = "5s" }', { reaction: { command: ["a", "b c"], timeoutMs: 5000 } }],
    ['wait = "2s"', { wait: { minMs: 2000, maxMs: 8000 } }],
    ['wait { min = "1s", max = "3s" }', { wait: { minMs: 1000, maxMs: 3000 } }],
    ['perms = "", command = ""', { mode: undefined, reaction: undefined }],
  ])("reads %s", (keys, expected) => {
    expect(parse(`${LOGIN}template { contents = "x", destination = "out", ${keys} }`).templates).toMatchObject([
      expected,
    ]);
  });

  it.each([
    ["\n\ncache { cache_static_secrets = true }", /^2.hcl: line 3, .*cache_static_secrets is not supported/],
    ['\ntemplate { contents = "x", destination = "b", colour = 1 }', /^2.hcl: line 2, .*no key "colour"/],
    ['template { contents = "x", destination = "b", perms = 644 }', /perms must be a file mode/],
    ['listener "tcp" { address = "127.0.0.1:1" }', /needs tls_cert_file/],
    ['env_template "A" { contents = "x" }', /env_template needs exec/],
    ['telemetry {\n statsd_address = "127.0.0.1:8125" }', /line 2, .*statsd_address is not supported/],
    ["template_config {\n lease_renewal_threshold = 0 }", /line 2, .*lease_renewal_threshold must be from/],
    ['listener "tcp" {\n tls_cipher_suites = "TLS_RSA_WITH_RC4_128_SHA" }', /line 2, .*"TLS_RSA_WITH_RC4_128_SHA"/],
    ['rollout { group = "a b" }', /group must have 1 to 128/],
    ['rollout { group = "a", health_url = "localhost:80" }', /health_url must be a URL/],
    ['rollout { group = "a", health_url = "http://a", health_command = "b" }', /not both/],
    ['rollout { group = "a", health_timeout = "5s" }', /health_timeout must be longer than min_healthy_time/],
    [TEMPLATE, /written by two blocks/],
  ])("refuses %j", (source, message) => {
    expect(() => parse([LOGIN, TEMPLATE, source])).toThrow(message);
  });

  const login = (type: string, config: string, more = "") =>
    `auto_auth { method "${type}" { config { ${config} }, ${more} } }`;
  const wrapped = (sinks: string) => `auto_auth { method "cert" { wrap_ttl = "1m" }\n${sinks} }`;
  const sink = (more = "", type = "file") => `sink "${type}" { config { path = "s" }, ${more} }`;
  const template = (keys: string) => `${LOGIN}template { contents = "x", destination = "out", ${keys} }`;

  it.each([
    ["", "needs auto_auth or a listener"],
    [TEMPLATE, "exit_after_auth need auto_auth"],
    [LOGIN, "auto_auth needs a sink, a template or use_auto_auth_token"],
    ["auto_auth {}", "needs exactly one method"],
    [`auto_auth { ${METHOD}\n${METHOD} }`, "needs exactly one method"],
    [wrapped(""), "needs exactly one sink"],
    [wrapped(sink('wrap_ttl = "1m"')), "needs exactly one sink"],
    [wrapped(sink()) + TEMPLATE, "leaves the agent no token"],
    [wrapped(sink("", "socket")), 'the only type is "file"'],
    [wrapped(sink("derive_key = true")), "needs dh_type"],
    [wrapped(sink('aad = "a"')), "needs dh_type"],
    [wrapped(sink('dh_type = "curve25519"')), "needs dh_path"],
    [login("token_file", 'token_file_path = "t"', 'wrap_ttl = "1m"'), "cannot wrap"],
    [login("cert", "", 'min_backoff = "2s", max_backoff = "1s"'), "min_backoff above its max_backoff"],
    [login("cert", 'client_cert = "c"'), "needs both client_cert and client_key"],
    [login("aws", 'type = "ec2"'), 'unless it is "iam"'],
    [login("gcp", 'role = "a", type = "iam"'), "needs service_account or credentials"],
    [login("gcp", 'role = "a", type = "gce", service_account = "a"'), "logs in as the instance"],
    [`${LOGIN}exit_after_auth = true\nexec { command = ["a"] }`, "exec cannot be combined with exit_after_auth"],
    [`${wrapped(sink())}\nrollout { group = "a" }`, "rollout needs a template or exec"],
    [`${LOGIN}exec { command = ["a"] }\nenv_template "A=" { contents = "x" }`, "needs the name of a variable"],
    [template('source = "a"'), "has both contents and source"],
    [template("signal {}"), "needs pid_file, process_name or exec"],
    [template('signal { pid_file = "a", process_name = "b" }'), "both pid_file and process_name"],
    [template('command = "a", signal { pid_file = "a" }'), "has both a command and a signal"],
    [template('command = "a", http { url = "http://a" }'), "has both http and a command"],
    [template('http { url = "a:80" }'), "needs a url"],
    [template('http { url = "http://a", method = "delete" }'), "needs the method POST, PUT or GET"],
    [template('wait = "2s:1s"'), "wait must be a minimum and a maximum"],
    [template('wait = "1s:25h"'), "wait must be a minimum and a maximum"],
    ['vault { address = "ftp://a" }', "the address must be a URL"],
    ['listener "udp" {}', 'use "tcp" or "unix"'],
    ['listener "tcp" { address = "a:65536", tls_disable = true }', "address must be host:port"],
    [
      'listener "tcp" { tls_disable = true, tls_require_and_verify_client_cert = true }',
      "requires client certificates",
    ],
    ['listener "tcp" { tls_disable = true, tls_client_ca_file = "a" }', "tls_require_and_verify_client_cert = false"],
    ['api_proxy { use_auto_auth_token = "always" }', "must be true, false or"],
    ['cache { persist "redis" { path = "a" } }', 'use "file" or "kubernetes"'],
  ])("names the mistake in %j", (source, message) => {
    expect(() => parse(source)).toThrow(message);
  });

  it("names a listener that requires certificates only because of its CA", () => {
    const warningsWith = (more: string) =>
      parse([
        LOGIN,
        TEMPLATE,
        `cache {}\nlistener "tcp" { tls_cert_file = "c", tls_key_file = "k", tls_client_ca_file = "a" ${more} }`,
      ]).warnings;
    expect(warningsWith("")).toEqual([expect.stringContaining("refuse clients without a certificate")]);
    expect(warningsWith(", tls_require_and_verify_client_cert = true")).toEqual([]);
  });

  it("only warns of settings whose purpose is met", () => {
    const settings = 'template_config { lease_renewal_threshold = 0.9 }\ntelemetry { statsd_address = "" }';
    expect(parse([LOGIN, TEMPLATE, settings]).warnings).toHaveLength(2);
    const { warnings } = parse([LOGIN, TEMPLATE, "template_config { max_connections_per_host = 10 }"]);
    expect(warnings).toEqual([expect.stringContaining("no effect: the agent keeps at most 64 connections")]);
  });

  it("names the blocks that a reload cannot apply", () => {
    const running = parse([LOGIN, TEMPLATE]);
    expect(changedBlocks(running, parse(['log_level = "debug"\n', TEMPLATE, LOGIN]))).toEqual([]);
    const more = 'template { contents = "y", destination = "b" }\nrollout { splay = "1s" }';
    expect(changedBlocks(running, parse([LOGIN, TEMPLATE, more]))).toEqual(["template", "rollout"]);
  });

  it("refuses to follow the credentials of aws", () => {
    const source = 'auto_auth { method "aws" { config = { role = "a" } }\n enable_reauth_on_new_credentials = true }';
    expect(() => parse([source, TEMPLATE])).toThrow(/line 2, .*enable_reauth_on_new_credentials is not supported/);
  });

  it.each([
    ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "ECDHE-RSA-AES128-GCM-SHA256"],
    ["TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305", "ECDHE-ECDSA-CHACHA20-POLY1305"],
    ["TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-RSA-CHACHA20-POLY1305"],
    ["TLS_AES_128_GCM_SHA256, TLS_RSA_WITH_AES_256_CBC_SHA", "AES256-SHA"],
  ])("translates the cipher suites %s", (names, first) => {
    const source = `listener "tcp" { tls_cert_file = "c", tls_key_file = "k", tls_cipher_suites = "${names}" }`;
    expect(parse(source).listeners[0]?.tls?.ciphers?.split(":")[0]).toBe(first);
  });

  it("names the line of a method that it lacks, and refuses templates for the proxy", () => {
    expect(() => parse('auto_auth {\n method "oci" { config = { role = "a" } } }')).toThrow(
      /line 2, .*"oci" is not supported/,
    );
    expect(() => parse(LOGIN + TEMPLATE, {}, "proxy")).toThrow(/line 2, .*template is not supported/);
  });

  it("accepts or refuses any nesting of its keys, and never crashes", () => {
    const key = fc.constantFrom(
      ..."auto_auth method sink sinks config type file template wait exec command cache persist listener tcp vault address retry env_template perms".split(
        " ",
      ),
    );
    const { value } = fc.letrec((tie) => ({
      value: fc.oneof(
        { depthSize: "small" },
        key,
        fc.integer(),
        fc.boolean(),
        fc.array(tie("value"), { maxLength: 2 }),
        fc.dictionary(key, tie("value"), { maxKeys: 3 }),
      ),
    }));
    fc.assert(
      fc.property(fc.dictionary(key, value, { maxKeys: 2 }), (tree) => {
        try {
          parse([LOGIN, TEMPLATE, JSON.stringify(tree)]);
        } catch (error) {
          expect(error).toBeInstanceOf(ConfigError);
        }
      }),
    );
  });
});
