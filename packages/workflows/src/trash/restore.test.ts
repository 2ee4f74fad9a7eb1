import { describe, expect, it } from "vitest";
import type { Api } from "../api.ts";
import { purgeEach, restore, restoreEach } from "./restore.ts";

const ENTRY = { path: "sys/namespaces/team" };
const pause = async (): Promise<void> => {};

/** Refuses a number of requests, with the members that the errors of the command or of the console have. */
function refusing(count: number, members: object): Api {
  let left = count;
  const error = Object.assign(new Error("refused"), { status: 400, ...members });
  const send = () => (left-- > 0 ? Promise.reject(error) : Promise.resolve({ data: ENTRY }));
  return { send };
}

describe("restore", () => {
  it.each([{ subcode: "still_deleting" }, { refusal: { subcode: "still_deleting" } }])(
    "waits for a namespace that is still being deleted, but not for ever: %j",
    async (members) => {
      expect(await restore(refusing(3, members), ENTRY, { pause })).toMatchObject(ENTRY);
      await expect(restore(refusing(Infinity, members), ENTRY, { pause })).rejects.toThrow("refused");
    },
  );

  it("repeats no other refusal", async () => {
    await expect(restore(refusing(1, { subcode: "not_in_trash" }), ENTRY, { pause })).rejects.toThrow("refused");
  });
});

/** Answers after a turn of the event loop, and notes the requests that were under way together. */
function overlapping(failures: Readonly<Record<string, number>> = {}) {
  const waves: string[][] = [];
  let open = 0;
  const api: Api = {
    async send({ path }) {
      const name = path.slice(path.lastIndexOf("/") + 1);
      if (open++ === 0) waves.push([]);
      waves.at(-1)?.push(name);
      await new Promise(setImmediate);
      open--;
      if (name in failures) throw Object.assign(new Error(`refused ${name}`), { status: failures[name] });
      return { data: { path: name } };
    },
  };
  return { api, waves };
}

const entriesOf = (...paths: readonly string[]) =>
  paths.map((path) => ({ path, kind: path.startsWith("s") ? "secret" : "policy" }));

describe("restoreEach", () => {
  const entries = entriesOf("p1", "p2", "s1", "s2", "s3", "p3", "s4");

  it("sends neighbouring secrets together and all else alone, and reports in the order of the entries", async () => {
    const { api, waves } = overlapping({ s2: 400 });
    const results = await Array.fromAsync(restoreEach(() => api, entries));
    expect(waves).toEqual([["p1"], ["p2"], ["s1", "s2", "s3"], ["p3"], ["s4"]]);
    expect(results.map(({ restored, error }) => restored?.path ?? error?.message).join()).toBe(
      "p1,p2,s1,refused s2,s3,p3,s4",
    );
  });

  it.each([
    [{}, [16, 16, 8]],
    [{ oneByOne: true }, Array.from({ length: 40 }, () => 1)],
  ])("bounds the requests under way with %j", async (options, sizes) => {
    const { api, waves } = overlapping();
    await Array.fromAsync(restoreEach(() => api, entriesOf(...Array.from({ length: 40 }, (_, i) => `s${i}`)), options));
    expect(waves.map(({ length }) => length)).toEqual(sizes);
  });

  it("reports the restores under way before it ends for a lost connection", async () => {
    const { api, waves } = overlapping({ s1: 0 });
    const reported: string[] = [];
    const run = async (): Promise<void> => {
      for await (const { entry } of restoreEach(() => api, entries)) reported.push(entry.path);
    };
    await expect(run()).rejects.toThrow("refused s1");
    expect([reported, waves.length]).toEqual([["p1", "p2", "s2", "s3"], 3]);
  });
});

describe("purgeEach", () => {
  it("sends several requests at a time, and no further one after a refusal", async () => {
    const { api, waves } = overlapping({ s20: 403 });
    const entries = entriesOf(...Array.from({ length: 40 }, (_, i) => `s${i}`));
    await expect(Array.fromAsync(purgeEach(api, entries))).rejects.toThrow("refused s20");
    expect(waves.map(({ length }) => length)).toEqual([16, 16]);
  });
});
