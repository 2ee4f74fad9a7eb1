import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import type { StreamHeads } from "../signing/heads.ts";
import { closeLine, NO_RECORD } from "../stream/chain.ts";
import { readStreams, surveyFiles } from "./lost-period.ts";

const at = (minute: number) => new Date(Date.UTC(2030, 0, 1, 0, minute)).toISOString();
const [BACKUP, RESTORE] = [at(10), at(20)];
const [A, B, C, D] = ["a", "b", "c", "d"].map((digit) => digit.repeat(32)) as [string, string, string, string];
const MARK = { seq: 3, hash: "" };
const END = { ...MARK, recovered: false };
const START_OF_3 = { type: "stream", node: "n3", node_id: "3" };

const line = (stream: string, seq: number, minute: number, members: object = { type: "request" }) =>
  `${closeLine(JSON.stringify({ time: at(minute), ...members }).slice(0, -1), { seq, stream, prev: NO_RECORD })}\n`;
const start = (stream: string, minute: number, node: string, ...after: string[]) =>
  line(stream, 1, minute, { type: "stream", node, after: after.map((each) => ({ stream: each })) });
const head = (stream: string, more: Partial<StreamHeads> = {}) => ({
  stream,
  node: "n2",
  member: "",
  time: at(5),
  expired_seq: 0,
  devices: [],
  ...more,
});

function fileOf(lines: readonly string[]): string[] {
  const directory = mkdtempSync(join(tmpdir(), "strongroom-lost-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, "audit.log"), lines.join(""));
  return [directory];
}

const survey = (lines: readonly string[], streams: readonly StreamHeads[] = [], members?: readonly string[]) =>
  surveyFiles(fileOf(lines), {
    backupTime: BACKUP,
    restoreTime: RESTORE,
    members,
    heads: { version: 1, keys: [{ id: "own", public_key: "" }], streams },
  });

describe("the survey of a lost period", () => {
  it("says when the records of each node end, which is no loss", async () => {
    const lines = [start(A, 15, "n1"), start(B, 12, "n1"), line(C, 1, 3), line(D, 1, 11), line(D, 2, 20)];
    expect(await survey(lines, [head(C)])).toEqual({
      streams: new Map(
        Object.entries({ [A]: "n1", [B]: "n1", [C]: "n2", [D]: D }).map(([stream, node]) => [
          stream,
          { node, backupSeq: 0 },
        ]),
      ),
      silences: [],
      lastRecords: new Map(Object.entries({ n1: at(15), n2: at(3), [D]: RESTORE })),
    });
  });

  it("asks for no records of a node that had left before the backup", async () => {
    const heads = [head(B, { member: "c/1" }), head(C, { member: "c/21" }), head(D, { member: "c/3" })];
    const { silences } = await survey([start(A, 15, "n1"), line(D, 1, 3)], heads, ["1"]);
    expect(silences.map(({ source }) => source)).toEqual([B]);
  });

  it.each<[string, string[], string[]]>([
    ["nothing of a member whose streams had ended", [], ["id-2", "id-3"]],
    ["only its replacement of the same name", [start(C, 11, "n2")], ["id-2", "id-3"]],
    ["its last stream", [line(B, 3, 3)], ["id-3"]],
    ["a later stream of its directory", [start(C, 11, "n2", B)], ["id-3"]],
    ["a node that may not be the one without a head", [line(B, 3, 3), start(D, 11, "n3")], ["id-3"]],
    ["a stream that names the one without a head", [line(B, 3, 3), line(D, 1, 11, START_OF_3)], []],
  ])("doubts the members without an open stream, if the files have %s", async (_title, lines, expected) => {
    const heads = [head(A, { node: "n1", member: "c/1" }), head(B, { member: "c/2", end: END })];
    const { silences } = await survey([start(A, 1, "n1"), ...lines], heads, ["1", "2", "3"]);
    expect(silences.map(({ source }) => source)).toEqual(expected);
  });

  it("does not count the streams of the restored cluster, or of another one", async () => {
    const signed = (key: string) => line(A, 1, 12, { type: "stream", key });
    const none = (whose: string) => ({
      source: "all nodes",
      time: BACKUP,
      message: `there are no records${whose} from ${BACKUP} to ${RESTORE}`,
    });
    expect((await survey([start(B, 20, "n1")])).silences).toEqual([none("")]);
    expect((await survey([signed("other")])).silences).toEqual([none(" of this cluster")]);
    const { streams } = await survey([signed("own"), line(B, 1, 12, { type: "request", key: "other" })]);
    expect([...streams.keys()]).toEqual([A, B]);
  });

  it.each<[string, Partial<StreamHeads>, number[]]>([
    ["its head, and all of the streams before it", { head: MARK }, [Infinity, Infinity, 3]],
    ["all of a stream that had ended", { end: END }, [Infinity, Infinity, Infinity]],
    ["all of a node that had left", { member: "c/2" }, [Infinity, Infinity, Infinity]],
    [
      "no end that the restored cluster has reported",
      { head: MARK, end: END, member: "c/2", time: RESTORE },
      [0, 0, 3],
    ],
  ])("finds in the backup %s", async (_title, row, expected) => {
    const [first = "", second = "", third = ""] = [1, 2, 3].map((number) => `00000${number}-aaaaaaaa`);
    const lines = [start(first, 1, "n1"), start(second, 2, "n1", first), start(third, 3, "n1", second)];
    const { streams } = await survey(lines, [head(third, { member: "c/1", ...row })], ["1"]);
    expect([...streams.values()].map(({ backupSeq }) => backupSeq)).toEqual(expected);
  });

  it.each([
    ["a stream that was open at the backup", [], [head(B)], [[B, `the stream ${B} of the node n2, which`]]],
    ["a stream that a later one names", [start(C, 11, "n1", A, B)], [], [[B, `the stream ${B}, which`]]],
    ["a gap", [line(A, 3, 10)], [], [["gap-1", "records 2 to 2"]]],
    [
      "no stream that had ended",
      [start(C, 11, "n1", B)],
      [head(B, { end: { seq: 1, hash: "", recovered: false } })],
      [],
    ],
    ["no stream of the restored cluster", [start(C, 20, "n1", D)], [head(B, { time: RESTORE })], []],
    [
      "nothing from before the backup",
      [start(C, 10, "n1", B), line(A, 3, 9)],
      [head(A, { head: MARK }), head(C, { head: MARK })],
      [],
    ],
    [
      "what a slow clock has dated before the backup",
      [start(C, 9, "n1", B), line(A, 5, 9)],
      [head(A, { head: MARK })],
      [
        [B, B],
        ["gap-1", "records 2 to 4"],
      ],
    ],
  ])("reports as lost %s", async (_title, lines, heads, expected) => {
    const { silences } = await survey([start(A, 1, "n1"), ...lines], heads);
    expect(silences).toMatchObject(
      expected.map(([source, part = ""]) => ({
        source,
        time: BACKUP,
        message: expect.stringContaining(part),
      })),
    );
  });
});

describe("readStreams", () => {
  it("passes on the records of the given streams, and skips a damaged line", async () => {
    const records: object[] = [];
    const lines = [line(A, 1, 9), line(A, 2, 10), line(B, 1, 11), `{"time":"${at(11)}"\n`, line(A, 3, 12)];
    await readStreams(fileOf(lines), new Map([[A, { node: "n1", backupSeq: 0 }]]), (record) => records.push(record));
    expect(records).toMatchObject([1, 2, 3].map((seq) => ({ stream: A, seq })));
  });
});
