import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { readProjectFiles } from "./project-files.ts";

const folder = mkdtempSync(join(tmpdir(), "strongroom-project-"));
afterAll(() => rmSync(folder, { recursive: true }));

function read(...contents: readonly (string | Buffer)[]) {
  const files = contents.map((content, i) => {
    writeFileSync(join(folder, `${i}.env`), content);
    return join(folder, `${i}.env`);
  });
  const warnings: string[] = [];
  return { ...readProjectFiles(files, (text) => warnings.push(text)), warnings };
}

const FILE = "IMAGE=strongroom:0.4.0\n# database\nA=strongroom://kv/db#pw\nB=strongroom://kv/ä?version=3#k\n";

describe("readProjectFiles", () => {
  it.each<[string, string | Buffer]>([
    ["LF", FILE],
    ["CRLF", FILE.replaceAll("\n", "\r\n")],
    ["CR", FILE.replaceAll("\n", "\r")],
    ["no last line break", FILE.trimEnd()],
    ["a byte order mark", `\ufeff${FILE}`],
    ["UTF-16", Buffer.from(`\ufeff${FILE}`, "utf16le")],
    ["double quotes", FILE.replace(/=(.*)/g, '="$1"')],
    ["single quotes", FILE.replace(/=(.*)/g, "='$1'")],
    ["export", FILE.replace(/^\w/gm, "export $&")],
    ["spaces and comments", FILE.replace(/=(.*)/g, " = $1  # note")],
  ])("reads a file with %s", (_, content) => {
    expect(read(content)).toMatchObject({
      settings: { IMAGE: "strongroom:0.4.0" },
      references: [
        { path: "kv/db", single: { name: "A", key: "pw" }, version: undefined, place: `${folder}/0.env, line 3` },
        { path: "kv/ä", single: { name: "B", key: "k" }, version: 3, place: `${folder}/0.env, line 4` },
      ],
      warnings: [],
    });
  });

  it.each([
    "strongroom://kv/db",
    "strongroom://kv/db #pw",
    "strongroom://#pw",
    "strongroom://kv/db?version=0#pw",
    "strongroom://kv/db?v=2#pw",
    "strongroom://kv/../sys#pw",
    "strongroom:/kv/db#pw",
    "Strongroom://kv/db#pw",
    "“strongroom://kv/db#pw”",
    "db://app:strongroom://kv/db#pw@host",
    "a\0b",
  ])("refuses %j with each of its lines", (value) => {
    expect(() => read(`A=${value}\nB=1\nC=${value}\n`)).toThrow(/0\.env, line 1: .*\n.*0\.env, line 3: /);
  });

  it("lets a later file replace references and settings", () => {
    const { settings, references } = read("A=strongroom://kv/a#k\nB=1", "A=local\nB=strongroom://kv/b#k");
    expect([settings, references.map(({ path }) => path)]).toEqual([{ A: "local" }, ["kv/b"]]);
  });
});
