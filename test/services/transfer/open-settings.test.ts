/** `operator check-settings` at Vault and OpenBao, and in the plan of an import from them. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import type { SettingsReport } from "@strongroom/workflows/settings";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  type Body,
  changesBetween,
  type OpenCase,
  openCases,
  SECRET,
  storeCases,
  wordsOf,
} from "../../quick/settings/open-objects.ts";
import { type Provider, startProvider } from "../../quick/settings/provider.ts";
import { VAULTS } from "../../support/peers.ts";
import { DevServer } from "../dev-process.ts";

/** What a peer lacks, or has only as an outside plugin. */
const LACKING = { OpenBao: /gcp|redis|ldap|kerberos/, [VAULTS[0]]: /\/cel\// } as const;

const at = (server: DevServer) => ({ VAULT_ADDR: server.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root" });
const pathsOf = (objects: readonly { readonly path: string }[]) => [...new Set(objects.map(({ path }) => path))].sort();

describe.each(["OpenBao", VAULTS[0]] as const)("the open settings of %s", (name) => {
  const home = mkdtempSync(join(tmpdir(), "strongroom-settings-"));
  let provider: Provider;
  let peer: DevServer;
  let ours: DevServer;
  let cases: readonly OpenCase[];

  const check = async (): Promise<SettingsReport> => {
    const { out, err } = await run(["operator", "check-settings", "-rate=0", "-format=json"], {
      environment: at(peer),
    });
    expect(err).toBe("");
    return JSON.parse(out) as SettingsReport;
  };

  beforeAll(async () => {
    provider = await startProvider();
    const reaches = [Number(provider.provider.split(":")[1])];
    [peer, ours] = await Promise.all([DevServer.start(home, name, { reaches }), DevServer.start(home)]);
    cases = openCases(provider).filter(({ path, isOnlyOurs }) => !isOnlyOurs && !LACKING[name].test(path));
    await storeCases((path, body) => peer.ask("POST", path, body), cases, { opens: false });
  }, SERVICE_START_MS);

  afterAll(async () => {
    await Promise.all([peer.close(), ours.close()]);
    provider[Symbol.dispose]();
    rmSync(home, { recursive: true, force: true });
  });

  it("are in the plan of an import, as far as it selects them", async () => {
    const plan = ["import", "-plan", "-rate=0", "-only=open-transit/", peer.address];
    const { out } = await run(plan, { environment: at(ours) });
    expect(out.match(/strongroom write .*/g)).toEqual([
      "strongroom write open-transit/keys/orders/config allow_unused_context=false",
    ]);
  });

  it("are named, and the commands that the peer can run mend them and change nothing else", async () => {
    const { open, unseen } = await check();
    expect([pathsOf(open), unseen]).toEqual([pathsOf(cases), []]);
    for (const { path, command } of open.filter((object) => !object.after_import)) {
      const before = await peer.ask<Body>("GET", path);
      // OpenBao does not show that a connection was stored untried, and no database is running.
      const untried = name === "OpenBao" && path.includes("database") ? " verify_connection=false" : "";
      const { code, err } = await run(wordsOf(command + untried), { environment: at(peer), answer: "", typed: SECRET });
      expect(code, `${command}\n${err}`).toBe(0);
      const changed = Object.keys(changesBetween(before, await peer.ask<Body>("GET", path)));
      const { changes = {}, inVault } = cases.find((each) => each.path === path) ?? {};
      const expected = [...Object.keys(changes), inVault?.field];
      expect.soft(expected, command).toEqual(expect.arrayContaining(changed));
    }
    expect(pathsOf((await check()).open)).toEqual(pathsOf(open.filter((object) => object.after_import)));
  });

  // Vault has namespaces only with a licence.
  if (name !== "OpenBao") return;

  it("are found in namespaces", async () => {
    await peer.ask("POST", "sys/namespaces/team", {});
    await peer.ask("POST", "team/sys/namespaces/web", {});
    await peer.ask("POST", "team/web/sys/mounts/transit", { type: "transit" });
    await peer.ask("POST", "team/web/transit/keys/a", {});
    const { open, unseen } = await check();
    expect([pathsOf(open), unseen]).toEqual([expect.arrayContaining(["team/web/transit/keys/a"]), []]);
  });
});
