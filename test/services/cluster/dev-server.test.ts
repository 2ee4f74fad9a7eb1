import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { freePort } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { STRONGROOM } from "../guarantees/server-process.ts";

let directory: string;
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-dev-tls-"));
});
afterAll(() => rmSync(directory, { recursive: true }));

describe("the development server with -dev-tls", () => {
  it.each(["127.0.0.1", "[::1]"])("serves HTTPS at %s, and describes itself to test tools", async (host) => {
    const port = await freePort();
    const file = join(directory, `${host}.json`);
    const flags = [
      "-dev-tls",
      "-dev-root-token-id=root",
      `-dev-listen-address=${host}:${port}`,
      `-dev-cluster-json=${file}`,
    ];
    const server = spawn(process.execPath, [STRONGROOM, "server", ...flags], { stdio: "ignore" });
    const ended = once(server, "exit");
    try {
      await vi.waitUntil(() => existsSync(file) && readFileSync(file, "utf8").endsWith("}"), { timeout: 60_000 });
      const cluster = JSON.parse(readFileSync(file, "utf8")) as { readonly ca_cert_path: string };
      expect(cluster).toMatchObject({ nodes: [{ api_address: `https://${host}:${port}` }], root_token: "root" });
      const ca = readFileSync(cluster.ca_cert_path);
      const request = get(`https://${host}:${port}/v1/auth/token/lookup-self`, {
        ca,
        headers: { "X-Vault-Token": "root" },
      });
      const [response] = (await once(request, "response")) as [import("node:http").IncomingMessage];
      expect(JSON.parse(await text(response))).toMatchObject({ data: { policies: ["root"] } });
    } finally {
      server.kill();
      await ended;
    }
  });
});
