/** Random secrets, written by the real encoder of each format. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import fc from "fast-check";
import pg from "pg";
import { expect, it, onTestFinished } from "vitest";
import { stringify } from "yaml";
import { found, SEED } from "../testing/scanning.ts";

const unit = fc.constantFrom(...Array.from("anrtuxU0137 !\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~é€😀"));
/** Each encoder runs once for all cases, since a process for each would take minutes. */
const SECRETS = fc.sample(
  fc.string({ unit, minLength: 6, maxLength: 40 }).map((text) => `Q7${text}z_w`),
  { seed: SEED, numRuns: 150 },
);

/** Runs a program that reads a secret from each line, and ends each document with a zero byte. */
function through(program: string, args: readonly string[], locale = "C.UTF-8"): Buffer[] {
  const options = { input: `${SECRETS.join("\n")}\n`, env: { ...process.env, LC_ALL: locale } };
  const documents = execFileSync(program, args, options).toString("latin1").split("\0");
  return documents.slice(0, -1).map((text) => Buffer.from(text, "latin1"));
}

const bash = (command: string, locale?: string) => () =>
  through("bash", ["-c", `while IFS= read -r v; do ${command}; printf '\\0'; done`], locale);

const python = (module: string, statement: string) => () =>
  through("python3", [
    "-c",
    `import sys, ${module}\nfor v in sys.stdin.read().splitlines(): ${statement}; print(end="\\0")`,
  ]);

function javaProperties(): Buffer[] {
  const folder = mkdtempSync(join(tmpdir(), "strongroom-leaks-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const source = `class Store { public static void main(String[] args) throws Exception {
    for (String value : new String(System.in.readAllBytes(), "UTF-8").split("\\n")) {
      var properties = new java.util.Properties();
      properties.setProperty("v", value);
      properties.store(System.out, null);
      System.out.write(0);
      System.out.flush();
    } } }`;
  writeFileSync(join(folder, "Store.java"), source);
  return through("java", [join(folder, "Store.java")]);
}

const each = (encode: (secret: string) => string) => () => SECRETS.map(encode);

it.each<readonly [string, () => readonly (string | Buffer)[]]>([
  ["XML text", python("xml.sax.saxutils as x", "print(x.escape(v))")],
  [
    "an XML attribute in ASCII",
    python("xml.etree.ElementTree as x", "print(x.tostring(x.Element('a', v=v)).decode())"),
  ],
  ["HTML", python("html", "print(html.escape(v))")],
  ["CSV", python("csv", "csv.writer(sys.stdout).writerow(['a', v])")],
  ["SQLite", python("sqlite3", "print(sqlite3.connect(':memory:').execute('select quote(?)', [v]).fetchone()[0])")],
  ["PostgreSQL", each(pg.escapeLiteral)],
  ["Python's shell quoting", python("shlex", "print(shlex.quote(v))")],
  ["bash's printf", bash('printf %q "$v"')],
  ["bash's printf in ASCII", bash('printf %q "$v"', "C")],
  ["bash's double quotes", bash("declare -p v")],
  ["bash's single quotes", bash("set | grep -a ^v=")],
  ["Java properties", javaProperties],
  ["YAML in single quotes", each((v) => stringify({ v }, { defaultStringType: "QUOTE_SINGLE", lineWidth: 0 }))],
  ["a Compose file", each((v) => stringify({ v: v.split("$").join("$$") }, { lineWidth: 0 }))],
])("finds a random secret in %s, and no similar one", { timeout: 120_000 }, async (_name, encode) => {
  const documents = encode();
  expect(documents).toHaveLength(SECRETS.length);
  for (const [index, password] of SECRETS.entries()) {
    const findings = await found(documents[index] ?? "", { password, other: `${password.slice(0, -1)}v` });
    expect(findings, password).toEqual([expect.stringMatching(/ password$/)]);
  }
});
