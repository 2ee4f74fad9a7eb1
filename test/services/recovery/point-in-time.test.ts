/** The commands that go back to a moment of the archived log, against a real server and a folder. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { afterAll, describe, expect, it, vi } from "vitest";
import { blocksOf, exampleOf, runScript, shapeOf } from "../docs/guide.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { commandAt, environmentAt, runningNodes } from "../three-nodes.ts";

const SNAPSHOT = "operator raft snapshot";
const WAIT = { timeout: 60_000, interval: 100 };
const root = mkdtempSync(join(tmpdir(), "strongroom-moments-"));
const backups = join(root, "backups");
let cluster: LocalCluster;
let beforeDeletion = "";

const command = (line: string) => commandAt(cluster, 0, line);
const offline = (line: string) => run(`${SNAPSHOT} ${line}`.split(" "));
const factsOf = async (line: string) => {
  const { code, out, err } = await offline(line);
  expect(code, err).toBe(0);
  return JSON.parse(out) as Record<string, unknown>;
};
const logIn = (folder: string) => join(folder, readdirSync(folder).find((name) => name.startsWith("log-")) ?? "");

async function archived(sinceMs: number): Promise<void> {
  const endMs = async () => {
    const { windows } = (await factsOf(`list -format=json ${backups}`)) as { windows: { to: string }[] };
    return Date.parse(windows[0]?.to ?? "");
  };
  await vi.waitFor(async () => expect(await endMs()).toBeGreaterThanOrEqual(sinceMs), WAIT);
}

runningNodes(1, async (up) => {
  cluster = up;
  mkdirSync(backups);
  const schedule = `interval=1h log_window=24h storage_type=local path_prefix=${backups}`;
  await command(`write sys/storage/raft/snapshot-auto/config/main ${schedule}`);
  await archived(0);
  for (const name of ["db", "api"]) await command(`kv put secret/app/${name} password=${name}-after-the-backup`);
  await sleep(50);
  beforeDeletion = new Date().toISOString();
  await sleep(50);
  for (const name of ["db", "api"]) await command(`kv metadata delete secret/app/${name}`);
  await archived(Date.parse(beforeDeletion));
  const sinceMs = Date.now();
  await command("kv put secret/other value=later");
  await archived(sinceMs);
});
afterAll(() => rmSync(root, { recursive: true, force: true }));

describe("a folder of backups with its log", () => {
  it("is restored to its newest moment, or to an earlier one, and a file stays that file", async () => {
    const restore = (name: string, rest: string) =>
      factsOf(`restore -format=json -data-dir=${join(root, name)} ${rest}`);
    const newest = await restore("newest", backups);
    const earlier = await restore("earlier", `-until=${beforeDeletion} ${backups}`);
    const file = join(backups, readdirSync(backups).find((name) => name.endsWith(".snap")) ?? "");
    const alone = await restore("alone", file);
    expect([newest, earlier]).toMatchObject([
      { signed: true, archive_end: true, backup_time: alone["log_time"] },
      { signed: true, archive_end: false },
    ]);
    const times = [alone["log_time"], earlier["log_time"], beforeDeletion, newest["log_time"]].map(String);
    expect([...new Set(times)].sort()).toEqual(times);
    expect(readdirSync(root).filter((name) => name.includes("replay"))).toEqual([]);
    expect((await offline(`restore -data-dir=${join(root, "no")} -until=1m ${file}`)).err).toContain("name the folder");
    expect((await offline(`restore -data-dir=${join(root, "no")} -until=14:03 ${backups}`)).err).toContain(
      "-until takes",
    );
    expect((await offline(`restore -data-dir=${join(root, "newest")} ${backups}`)).err).toMatch(/^\S+ is not empty/);
  });

  it("shows its timeline, says how much log a restore leaves unused, and refuses a time that nothing proves", async () => {
    const { timelines, windows } = (await factsOf(`list -format=json ${backups}`)) as Record<
      string,
      Record<string, string>[]
    >;
    expect(timelines).toMatchObject([{ role: "original", default: true }]);
    const restore = (rest: string) => offline(`restore -data-dir=${mkdtempSync(join(root, "data-"))} ${rest}`);
    const id = timelines?.[0]?.["id"] ?? "";
    const first = await restore(`-timeline=${id.slice(0, 8)} -until=${windows?.[0]?.["from"]} ${backups}`);
    const file = await restore(join(backups, readdirSync(backups).find((name) => name.endsWith(".snap")) ?? ""));
    for (const { code, err } of [first, file])
      expect([code, err]).toEqual([0, expect.stringMatching(/has \d+ later entries.* unused/)]);
    expect(first.out).toContain("Nothing in it accounts for");
    expect((await restore(`-until=2999-01-01 ${backups}`)).err).toMatch(/is in the future.* The last good time is/);
    expect((await restore(`-timeline=0123456789 ${backups}`)).err).toContain(`timeline ${id}: original`);
  });

  it("names the last good time if a segment is cut, changes nothing, and is restored to that time", async () => {
    const [copy, data] = [join(root, "cut"), join(root, "cut-data")];
    cpSync(backups, copy, { recursive: true });
    truncateSync(join(logIn(copy), readdirSync(logIn(copy)).sort().at(-1) ?? ""), 100);
    const { code, err } = await offline(`restore -data-dir=${data} ${copy}`);
    const [, time] = /cannot be replayed beyond (\S+Z): .* cut or damaged/.exec(err) ?? [];
    expect([code, existsSync(data)], err).toEqual([1, false]);
    expect((await offline(`restore -data-dir=${data} -until=${time} ${copy}`)).out).toContain(`the state of ${time}`);
  });

  it("is drilled at a moment", async () => {
    const secrets = async (flags: string) =>
      (await factsOf(`drill -format=json ${flags}${backups} ${cluster.unsealKeys.join(" ")}`))["secrets"];
    expect([await secrets(`-until=${beforeDeletion} `), await secrets("")]).toEqual([2, 1]);
  });

  it("leaves an empty directory if the restore is interrupted", async () => {
    for (const phase of ["replaying", "restoring", "state-"]) {
      const data = join(root, `interrupted-${phase}`);
      mkdirSync(data);
      const args = ["--", STRONGROOM, ...SNAPSHOT.split(" "), "restore", `-data-dir=${data}`, backups];
      const child = spawn(process.execPath, args, { env: CHILD_ENVIRONMENT, stdio: "ignore" });
      const ended = once(child, "exit");
      while (child.exitCode === null && !readdirSync(data).some((name) => name.startsWith(phase))) await sleep(1);
      child.kill("SIGTERM");
      const [, signal] = await ended;
      // A restore of so few rows may be complete before the signal arrives.
      if (existsSync(join(data, "wal"))) expect(readdirSync(data)).not.toContain("restoring");
      else expect([signal, readdirSync(data)], phase).toEqual(["SIGTERM", []]);
    }
  });

  it("brings a deleted folder back with the commands and the policy of the guide", async () => {
    const script = exampleOf("operate/backups.md", { "2027-01-31T14:02:59Z": beforeDeletion });
    const policy = join(root, "recovery.hcl");
    writeFileSync(policy, exampleOf("operate/backups.md", {}, 2));
    await command(`policy write recovery ${policy}`);
    const token = await command("token create -policy=recovery -field=token");
    const output = await runScript(script, { environment: { ...environmentAt(cluster, 0), VAULT_TOKEN: token } });
    const [shown = ""] = blocksOf("operate/backups.md", { language: "text" });
    expect(shapeOf(output)).toEqual(expect.arrayContaining(shapeOf(shown)));
    expect(await command("kv get -field=password secret/app/db")).toBe("db-after-the-backup");
    expect(await command("kv get -field=value secret/other")).toBe("later");
  });

  it("has the last write and a closing mark after the server was stopped", async () => {
    for (const name of ["before", "last"]) await command(`kv put secret/${name} value=1`);
    await cluster.kill(0, "SIGTERM");
    const facts = await factsOf(`drill -format=json ${backups} ${cluster.unsealKeys.join(" ")}`);
    expect(facts).toMatchObject({ closed: true, secrets: 5 });
  });
});
