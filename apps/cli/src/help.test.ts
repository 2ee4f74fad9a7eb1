import { describe, expect, it } from "vitest";
import { COMMANDS } from "./commands.ts";
import { commandHelp, overview } from "./help.ts";
import { run } from "./testing/harness.ts";

const tooWide = (text: string): readonly string[] => text.split("\n").filter((line) => Array.from(line).length > 80);

describe("help", () => {
  it("fits a terminal of 80 columns", async () => {
    expect(tooWide(overview(""))).toEqual([]);
    for (const [name, entry] of Object.entries(COMMANDS))
      expect(tooWide(commandHelp(name, await entry.load()))).toEqual([]);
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
    expect(init.out).toContain("commas between them\n      (default https://127.0.0.1:8200). Variable: VAULT_ADDR.");
  });

  it("names a command's own options before those of the connection", async () => {
    const { code, out } = await run(["kv", "get", "-help"]);
    expect(code).toBe(0);
    const order = [
      "Usage: strongroom kv get",
      "\nOptions:\n",
      "-version=N",
      "\nOptions of the connection:\n",
      "-address=URL",
    ];
    expect(order.map((text) => out.indexOf(text))).toEqual(
      order.map((text) => out.indexOf(text)).sort((a, b) => a - b),
    );
    expect(order.filter((text) => !out.includes(text))).toEqual([]);
  });
});
