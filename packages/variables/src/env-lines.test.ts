import { spawnSync } from "node:child_process";
import { parseEnv } from "node:util";
import { describe, expect, it } from "vitest";
import { parseEnvFile } from "./env-file.ts";
import { envLines, powerShellLines, shellLines } from "./env-lines.ts";

const PLAIN_VALUES = ["simple", "", "a b", "a#b", "a #b", " a ", "~/x", "a=b", "!x", "tab\tx", "line 1\nline 2", "é"];
const VALUES = PLAIN_VALUES.concat([
  "it's",
  'say "hi"',
  "a$b",
  "a`id`b",
  "$(id)",
  "a\\b",
  "\\n",
  '{"a":"b"}',
  "a;b&c|d*",
]);
/** These have no form that shells and readers of `.env` files understand alike. */
const DIVIDED = ["it's $HOME", "it's `id`"];
const UNCLEAR = ["both ' and \"", "end\\", "two\\\\", "it's a \\", "a\rb"];

const variables = (values: readonly string[]) => new Map(values.map((value, i) => [`V${i}`, value]));

function inShell(lines: string, count: number): string[] {
  const names = Array.from({ length: count }, (_, i) => `"$V${i}"`).join(" ");
  const { stdout } = spawnSync("sh", ["-c", `set -a\n${lines}\nprintf '%s\\0' ${names}`], { encoding: "utf8" });
  return stdout.split("\0").slice(0, -1);
}

const env = (values: readonly string[]) => envLines(variables(values));

describe("shellLines", () => {
  it("is exact in a shell", () => {
    const values = [...VALUES, ...DIVIDED, ...UNCLEAR];
    expect(inShell(shellLines(variables(values)), values.length)).toEqual(values);
  });
});

describe("powerShellLines", () => {
  it.each([
    ['it\'s "$HOME"', "'it''s \"$HOME\"'"],
    ["Grüße", '"Gr$([char]252)$([char]223)e"'],
    ['$(id)\n"`', '"`$(id)$([char]10)`"``"'],
    ["\u2019\u201d😀", '"$([char]8217)$([char]8221)$([char]55357)$([char]56832)"'],
  ])("writes %j as one line of ASCII", (value, text) => {
    expect(powerShellLines(variables([value]))).toBe(`$env:V0 = ${text}\n`);
  });
});

describe("envLines", () => {
  it("means the same to a shell, to Node and to kv put", () => {
    const text = env(VALUES);
    expect(inShell(text, VALUES.length)).toEqual(VALUES);
    expect(parseEnv(text)).toEqual(Object.fromEntries(variables(VALUES)));
    expect([...parseEnvFile(text, "x").members.values()]).toEqual(VALUES);
  });

  it.each([...DIVIDED, ...UNCLEAR])("refuses %j, which shells and readers interpret differently", (value) => {
    expect(() => env([value])).toThrow("The value of V0 contains");
  });
});
