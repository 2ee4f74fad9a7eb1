import { spawnSync } from "node:child_process";
import { parseEnv } from "node:util";
import { parseTextMutations } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { EnvFileError, looksLikeEnvFile, parseEnvFile } from "./env-file.ts";

const parse = (text: string) => Object.fromEntries(parseEnvFile(text, "app.env").members);

describe("parseEnvFile", () => {
  it.each([
    ["A=1", { A: "1" }],
    ["export A = one two  ", { A: "one two" }],
    ["# comment\n\n  \t\nA=1 # comment\nB=", { A: "1", B: "" }],
    ["A=p#ss\nB=#x\nC= #comment", { A: "p#ss", B: "#x", C: "" }],
    ["A='p $5 #6 \\n' # comment\nB=2", { A: "p $5 #6 \\n", B: "2" }],
    ["A='it'\\''s'", { A: "it's" }],
    ['A="say \\"hi\\"\\n\\$5 C:\\dir\\\\new"', { A: 'say "hi"\n$5 C:\\dir\\new' }],
    ["A=`both ' and \"`", { A: "both ' and \"" }],
    ["KEY='-----BEGIN\nabc=\n-----END'\nB=2", { KEY: "-----BEGIN\nabc=\n-----END", B: "2" }],
    ["A=1\r\nKEY='x\r\ny'\r\n", { A: "1", KEY: "x\ny" }],
    ["spring.url=a\ndb-user=b\n__proto__=c", { "spring.url": "a", "db-user": "b", ["__proto__"]: "c" }],
    ["A=it's", { A: "it's" }],
    ["A=it's # comment", { A: "it's" }],
    ['A="1\\r\\n2"', { A: "1\r\n2" }],
  ])("reads %j", (text, members) => {
    expect(parse(text)).toEqual(members);
  });

  it.each([
    ["A=1\nB", "app.env, line 2: expected NAME=value"],
    ["\n\n1A=secret", "app.env, line 3: expected NAME=value"],
    ["set -a\nA=secret", "app.env, line 1: expected NAME=value"],
    ["A='1\n2'\nDb:Host=secret", "app.env, line 3: expected NAME=value"],
    ["A='secret\nB=1", "app.env, line 1: the value of A has no closing '"],
    ['A="secret" x', 'app.env, line 1: the value of A continues after its closing "'],
  ])("refuses %j by line, without the value", (text, message) => {
    expect(() => parse(text)).toThrow(message);
    expect(() => parse(text)).not.toThrow("secret");
  });

  it("accepts or refuses a damaged file, and causes no other error", () => {
    const outcome = parseTextMutations({
      samples: [`# c\nexport A=b # d\nB="x\\n\ny"\nC='z'\n`],
      parse,
      refusal: EnvFileError,
    });
    expect(outcome.refused).toBeGreaterThan(0);
  });

  it("warns of a repeated name", () => {
    const { members, warnings } = parseEnvFile("A=1\nA=2", "app.env");
    expect([members.get("A"), warnings]).toEqual(["2", ["app.env, line 2: A was given before; this line applies."]]);
  });

  it.each([
    ['A="CORP\\tom"', "CORP\\tom", "take for an escape"],
    ['A="CORP\\robert"', "CORP\\robert", "take for an escape"],
    ['A="C:\\new\\dir"', "C:\new\\dir", "read as a line break"],
    ['A="C:\\nodejs"', "C:\nodejs", "read as a line break"],
    ['A="CORP\\nancy"', "CORP\nancy", "read as a line break"],
    ['A="a\\\\b"', "a\\b", "some readers keep"],
    ["A=postgres://$HOST/shop", "postgres://$HOST/shop", "not expanded"],
    [`A="\${PGPORT:-5432}"`, `\${PGPORT:-5432}`, "not expanded"],
    ["A=$(cat token.txt)", "$(cat token.txt)", "not expanded"],
    ["A=`cat token.txt`", "cat token.txt", "runs as a command"],
    ["A=pa\\$word", "pa\\$word", "a shell drops"],
    ["export A=1 B=2", "1 B=2", "several variables"],
    ['A={"title":"shop #1"} # comment', '{"title":"shop #1"}', "begin a comment"],
    ["A=p#ss", "p#ss", "begin a comment"],
    ["A=x?a=1&b=2", "x?a=1&b=2", "a shell ends it"],
    ["A=~/key", "~/key", "home directory"],
  ])("stores %j as %j, with a warning that names the line but not the value", (line, value, reason) => {
    const { members, warnings } = parseEnvFile(`B=1\n${line}\n`, "app.env");
    expect(members.get("A")).toBe(value);
    expect(warnings).toEqual([expect.stringMatching(/^app\.env, line 2: the value of A /)]);
    expect(warnings[0]).toContain(reason);
    expect(warnings[0]).not.toContain(value);
  });

  it.each([
    "A=a-b_c/d:e@f=",
    "A='$x \\t #'",
    'A="one two # it\'s"',
    'A="-----BEGIN KEY-----\\nabc\\n-----END KEY-----"',
    'A="C:\\dir"',
    "A=5$",
    "A=1 # it's $5",
  ])("has no warning for %j", (line) => {
    expect(parseEnvFile(line, "app.env").warnings).toEqual([]);
  });

  it("is silent only where a shell and Node read the same value", () => {
    const text = fc.string({ unit: fc.constantFrom(..."aat1 #$\\'\"=~:{}*!".split("")), maxLength: 5 });
    const written = fc
      .tuple(fc.constantFrom("", "", '"', "'"), text)
      .map(([quote, inner]) => quote + inner.trim() + quote);
    const silent = fc.sample(written, { numRuns: 3000, seed: 4 }).flatMap((value) => {
      try {
        const { members, warnings } = parseEnvFile(`A=${value}`, "app.env");
        return warnings.length === 0 ? [{ line: `A=${value}`, value: members.get("A") }] : [];
      } catch {
        return [];
      }
    });
    expect(silent.length).toBeGreaterThan(1000);
    const input = silent.map(({ line }) => `${line}\nprintf '%s\\0' "$A"\n`).join("");
    const inShell = spawnSync("sh", { input, encoding: "utf8" }).stdout.split("\0");
    expect(silent.find(({ line, value }, i) => inShell[i] !== value || parseEnv(line)["A"] !== value)).toBeUndefined();
  });
});

describe("looksLikeEnvFile", () => {
  it("is true for all that does not begin like JSON", () => {
    for (const text of ["A=1", "\r\n# x\r\n\r\nexport A=", "2FA=x", "set -a", "Db:Host=x", "true=1"]) {
      expect(looksLikeEnvFile(text)).toBe(true);
    }
    for (const text of ["", " \n", '{"A":"x=1"}', "[1]", "7", "null\n", '\n"A=1"']) {
      expect(looksLikeEnvFile(text)).toBe(false);
    }
  });
});
