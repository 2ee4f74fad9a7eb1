/** The transit engine of a development server: OpenBao's, or that of a second Strongroom. */

import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CHILD_ENVIRONMENT, freePort, startProgram } from "@strongroom/network/testing";
import { peerCommand } from "../../support/peers.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";
import type { RunningKeyService } from "./running-service.ts";

const ROOT_TOKEN = "root-token-of-transit";
const POLICY = `path "transit/encrypt/unseal" { capabilities = ["update"] }
path "transit/decrypt/unseal" { capabilities = ["update"] }`;

export function startOpenBaoTransit(): Promise<RunningKeyService> {
  return startTransit("transit of OpenBao", peerCommand("OpenBao"));
}

export function startStrongroomTransit(): Promise<RunningKeyService> {
  return startTransit("transit of a second Strongroom", [process.execPath, STRONGROOM]);
}

async function startTransit(name: string, command: readonly string[]): Promise<RunningKeyService> {
  const listen = `127.0.0.1:${await freePort()}`;
  const address = `http://${listen}`;
  const call = async (path: string, body: object): Promise<Readonly<Record<string, unknown>>> => {
    const headers = { "X-Vault-Token": ROOT_TOKEN };
    const response = await fetch(`${address}/v1/${path}`, { method: "POST", headers, body: JSON.stringify(body) });
    const text = await response.text();
    if (!response.ok) throw new Error(`${path}: ${response.status} ${text}`);
    return text === "" ? {} : (JSON.parse(text) as Readonly<Record<string, unknown>>);
  };
  const options = ["server", "-dev", `-dev-root-token-id=${ROOT_TOKEN}`, `-dev-listen-address=${listen}`];
  const env = { ...CHILD_ENVIRONMENT, HOME: mkdtempSync(join(tmpdir(), "strongroom-transit-")) };
  const probe = async (): Promise<void> => {
    if (!(await fetch(`${address}/v1/sys/health`)).ok) throw new Error("not ready");
  };
  const close = await startProgram([...command, ...options], probe, env);
  await call("sys/mounts/transit", { type: "transit" });
  await call("transit/keys/unseal", {});
  await call("sys/policies/acl/unseal", { policy: POLICY });
  const created = await call("auth/token/create", { policies: ["unseal"], period: "1h", no_parent: true });
  const token = String((created["auth"] as { readonly client_token: string }).client_token);
  return {
    name,
    type: "transit",
    urlSetting: "address",
    settings: { address, token, key_name: "unseal", mount_path: "transit/" },
    problems: [
      { problem: "denied", settings: { token: "hvs.unknown" } },
      { problem: "denied", settings: { key_name: "another" } },
      { problem: "misconfigured", settings: { tls_ca_cert: "/nonexistent" } },
    ],
    secrets: [token],
    rotate: async () => {
      await call("transit/keys/unseal/rotate", {});
      return undefined;
    },
    otherKey: async () => {
      await call("sys/mounts/other", { type: "transit" });
      await call("other/keys/unseal", {});
      return { mount_path: "other/", token: ROOT_TOKEN };
    },
    close,
  };
}
