/** An engine on OpenBao's SDK, whose storage has pages and transactions. Building it takes a minute of CPU. */
import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { expect, it, onTestFinished } from "vitest";
import { DevServer } from "../dev-process.ts";

it("runs an engine on OpenBao's SDK", { timeout: 4 * SERVICE_START_MS }, async () => {
  const program = execFileSync(join(import.meta.dirname, "../../programs/openbao-plugin.sh"), {
    encoding: "utf8",
  }).trim();
  const home = mkdtempSync(join(tmpdir(), "strongroom-openbao-sdk-"));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  const server = await DevServer.start(home, undefined, { flags: [`-dev-plugin-dir=${dirname(program)}`] });
  onTestFinished(server.close);

  const entry = { command: basename(program), sha256: hash("sha256", readFileSync(program)) };
  await server.ask("POST", "sys/plugins/catalog/secret/roster", entry);
  await server.ask("POST", "sys/mounts/roster", { type: "roster" });
  await server.ask("POST", "roster/names", { names: "ann,bob,cy,team/dee" });
  expect(await server.ask("LIST", "roster/names")).toEqual({ keys: ["ann", "bob", "cy", "team/"] });
  expect(await server.ask("LIST", "roster/names?after=ann&limit=2")).toEqual({ keys: ["bob", "cy"] });
  const { keys } = await server.ask<{ keys: string[] }>("GET", "roster/names?scan=true");
  expect(keys.toSorted()).toEqual(["ann", "bob", "cy", "team/dee"]);
});
