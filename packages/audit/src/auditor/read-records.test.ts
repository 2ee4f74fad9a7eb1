import { appendFileSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { closeLine, NO_RECORD } from "../stream/chain.ts";
import { readRecords } from "./read-records.ts";

const root = mkdtempSync(join(tmpdir(), "strongroom-read-"));
afterAll(() => rmSync(root, { recursive: true }));

const stream = "000001-0000000a";
const line = (seq: number, error = ""): string =>
  `${closeLine(`{"time":"2030","type":"request","error":"${error}"`, { seq, stream, prev: NO_RECORD })}\n`;

describe("readRecords", () => {
  it("reads a node's segments in order after a position, with long lines and without torn ones", async () => {
    const directory = mkdtempSync(join(root, "node-"));
    writeFileSync(join(directory, `${stream}.000002.jsonl`), `${line(3)}{"ti\n${line(4)}{"time`);
    writeFileSync(join(directory, `${stream}.000001.jsonl`), line(1) + line(2, "é".repeat(400_000)));
    const seen: number[] = [];
    for await (const { seq } of readRecords(directory, { after: { [stream]: 1 } })) seen.push(seq);
    expect(seen).toEqual([2, 3, 4]);
    await expect(readRecords(join(root, "none")).next()).rejects.toThrow("ENOENT");
  });

  it("follows a device's file across a rotation", async () => {
    const file = join(root, "audit.log");
    writeFileSync(file, line(1) + line(2).slice(0, 20));
    const abort = new AbortController();
    const steps = [
      () => {
        renameSync(file, `${file}.1`);
        appendFileSync(`${file}.1`, line(2).slice(20));
      },
      () => {
        appendFileSync(`${file}.1`, line(3));
        writeFileSync(file, line(4));
      },
      () => {},
      () => abort.abort(),
    ];
    const seen: number[] = [];
    for await (const { seq } of readRecords(file, { follow: true, signal: abort.signal })) {
      seen.push(seq);
      steps.shift()?.();
    }
    expect(seen).toEqual([1, 2, 3, 4]);
  });
});
