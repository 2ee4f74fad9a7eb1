import { COMMANDS, run } from "@strongroom/cli/testing";
import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

/** Returns the words that complete a line, or "files". */
async function complete(site: Site, line: string): Promise<string> {
  const { code, out, err } = await site.run(`completion -candidates -- ${line}`);
  expect(err).toBe("");
  return code === 1 ? "files" : out.replace(/\t.*\n/g, " ").trimEnd();
}

async function expectCompletions(site: Site, expected: Record<string, string>): Promise<void> {
  const found: Record<string, string> = {};
  for (const line of Object.keys(expected)) found[line] = await complete(site, line);
  expect(found).toEqual(expected);
}

describe("completion", () => {
  it("completes commands, flags and their values", async () => {
    const site = await Site.open();
    await expectCompletions(site, {
      "kv me": "metadata",
      "kv metadata p": "patch put",
      "nothing ": "",
      "kv get -fi": "-field=",
      "kv get --fi": "-field=",
      "kv watch -val": "-values",
      "invite -wrap": "",
      "kv get -format=y": "-format=yaml",
      "kv get --format j": "json",
      "kv get -field ": "files",
      "kv get -ca-cert=": "files",
      "run secret/app -- ": "files",
      "status ": "files",
    });
    const shown = async (line: string) => (await site.run(`completion -candidates -- ${line}`)).out;
    expect([await shown("kv ge"), await shown("kv me"), await shown("kv get -mou")]).toEqual([
      `get\t${COMMANDS["kv get"]?.summary}\n`,
      "metadata\t\n",
      "-mount=\tPath at which the engine is enabled\n",
    ]);
  });

  it("completes the names of the server that the token may list", async () => {
    const site = await Site.open();
    for (const name of ["app", "team/db"]) await site.put(name, { n: 1 });
    await site.write("sys/mounts/old", { type: "kv" });
    await site.write("old/plain", { n: 1 });
    await site.write("sys/mounts/transit", { type: "transit" });
    await site.write("transit/keys/cards");
    await site.write("sys/audit/main", { type: "file", options: { file_path: "stdout" } });
    await site.write("sys/namespaces/team");
    await site.write("team/sys/mounts/own", { type: "kv" });
    await site.person("ann");
    await expectCompletions(site, {
      "kv get ": "old/ secret/",
      "kv get secret/": "secret/app secret/team/",
      "kv get secret/team/d": "secret/team/db",
      "kv get secret/none/": "",
      "kv get old/": "old/plain",
      "kv watch -values old/": "old/plain",
      "kv get -mount=secret/ t": "team/",
      "kv get -mount=se": "-mount=secret/",
      "kv get -namespace=team ": "own/",
      "kv get secret/app ": "files",
      "kv diff secret/app secret/a": "secret/app",
      "run DB=secret/a": "DB=secret/app",
      "secrets tune t": "transit/",
      "auth disable ": "token/ userpass/",
      "policy read ": "default root",
      "audit disable ": "main/",
      "read auth/u": "auth/userpass/",
      "read auth/userpass/users/": "auth/userpass/users/ann",
      "read transit/ke": "transit/keys transit/keys/",
      "read transit/keys/": "transit/keys/cards",
      "write transit/keys/cards/ro": "transit/keys/cards/rotate",
      "read secret/data/team/": "secret/data/team/db",
    });
    const refused = await site.run({ line: "completion -candidates -- kv get secret/", token: "wrong" });
    expect(refused).toEqual({ code: 0, out: "", err: "" });
  });

  it("prints the script of one shell", async () => {
    for (const shell of ["bash", "zsh", "fish"])
      expect((await run(["completion", shell])).out).toContain(`# ${shell} completion for strongroom\n`);
    for (const words of [["csh"], ["bash", "zsh"]])
      expect(await run(["completion", ...words])).toEqual({
        code: 1,
        out: "",
        err: "Give one shell: bash, zsh or fish.\n",
      });
  });
});
