import { describe, expect, it } from "vitest";
import { COMMANDS } from "./commands.ts";
import { commandHelp, overview } from "./help.ts";
import { run } from "./testing/harness.ts";

const tooWide = (text: string): readonly string[] => text.split("\n").filter((line) => Array.from(line).length > 80);

describe("help", () => {
  it("fits a terminal of 80 columns, and opens with an example", async () => {
    expect(tooWide(overview(""))).toEqual([]);
    for (const [name, entry] of Object.entries(COMMANDS)) {
      const help = commandHelp(name, await entry.load());
      expect([tooWide(help), help.split("\n\n")[1]]).toEqual([[], expect.stringMatching(/^ .*strongroom /s)]);
    }
  });

  it("lists the commands by group", () => {
    const names = Object.keys(COMMANDS);
    const single = names.filter((name) => !name.includes(" "));
    const grouped = names.filter((name) => name.includes(" "));
    expect(names).toEqual([...single.sort(), ...grouped.sort()]);
    expect(overview("")).toMatch(/\n {2}write .*\n\n {2}access request /);
  });

  it("shows the default and the environment variable of an option", async () => {
    const init = await run(["operator", "init", "-help"]);
    expect(init.out).toContain("-key-shares=N\n      Number of new key shares (default 5).\n");
    expect((await run(["help", "connection"])).out).toContain(
      "commas between them\n      (default https://127.0.0.1:8200). Variable: VAULT_ADDR.",
    );
  });

  it("fits one screen without a command, and opens each command on it with an example", async () => {
    const { out } = await run([]);
    expect([out.split("\n").length <= 24, tooWide(out)]).toEqual([true, []]);
    const names = [...out.matchAll(/^ {2}(\w+(?: \w+)?) {2}/gm)].map(([, name = ""]) => name);
    expect(names).toContain("kv get");
    for (const name of names) {
      const help = (await run(["help", ...name.split(" ")])).out;
      expect(help.split("\n\n")[1]).toContain(` strongroom ${name}`);
      expect(help).not.toContain("-tls-skip-verify");
    }
  });
});
