import type { IncomingHttpHeaders } from "node:http";
import { present } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { parseAgentConfig } from "../config/agent-config.ts";
import { Refusal } from "./messages.ts";
import { refuseWebPage } from "./web-pages.ts";

const LOOPBACK = 'address = "127.0.0.1:8100"';
const ANY = 'address = "0.0.0.0:8100"';
const LISTED = `${ANY}, allowed_hosts = ["Proxy.example.com", "*.apps.svc"], allowed_origins = ["https://app.example.com"]`;

function admits(keys: string, headers: IncomingHttpHeaders): boolean {
  const source = `listener "tcp" { tls_disable = true, ${keys} }`;
  const config = parseAgentConfig([{ name: "proxy.hcl", source }], {
    program: "proxy",
    overrides: {},
    environment: {},
  });
  try {
    refuseWebPage({ host: "127.0.0.1:8100", ...headers }, present(config.listeners[0], "the source has a listener"));
    return true;
  } catch (error) {
    if (error instanceof Refusal) return false;
    throw error;
  }
}

describe("refuseWebPage", () => {
  it.each<[string, IncomingHttpHeaders]>([
    [LOOPBACK, { host: "localhost:8100" }],
    [LOOPBACK, { host: "[::1]:8100" }],
    [LOOPBACK, { host: "proxy.apps.svc.cluster.local." }],
    [LOOPBACK, { origin: "http://127.0.0.1:8100" }],
    [ANY, { host: "secrets_proxy:8100" }],
    [ANY, { host: "proxy.apps:8100", "user-agent": "Go-http-client/1.1" }],
    [LISTED, { host: "proxy.example.com:8100", origin: "https://app.example.com" }],
    [LISTED, { host: "proxy.apps.svc" }],
    [`${LOOPBACK}, allowed_hosts = ["*"]`, { host: "any.example.com" }],
  ])("admits at %s: %j", (keys, headers) => {
    expect(admits(keys, headers)).toBe(true);
  });

  it.each<[string, IncomingHttpHeaders]>([
    [LOOPBACK, { host: "page.example.com:8100" }],
    [LOOPBACK, { host: "localhost.example.com" }],
    [LOOPBACK, { host: "127.0.0.1.example.com" }],
    [LOOPBACK, { origin: "null" }],
    [LOOPBACK, { origin: "http://127.0.0.1:3000" }],
    [LOOPBACK, { origin: "http://127.0.0.1:8100", upgrade: "websocket" }],
    [LOOPBACK, { "sec-fetch-site": "cross-site" }],
    [ANY, { host: "page.example.com", origin: "http://page.example.com" }],
    [ANY, { host: "page.example.com", "user-agent": "Mozilla/5.0 AppleWebKit/537.36" }],
    [LISTED, { host: "other" }],
    [LISTED, { host: "myapps.svc" }],
    [LISTED, { origin: "https://app.example.com.example.org" }],
  ])("refuses at %s: %j", (keys, headers) => {
    expect(admits(keys, headers)).toBe(false);
  });

  it("refuses a host with a port in the configuration", () => {
    expect(() => admits(`${ANY}, allowed_hosts = ["proxy:8100"]`, {})).toThrow("allowed_hosts must list names");
  });
});
