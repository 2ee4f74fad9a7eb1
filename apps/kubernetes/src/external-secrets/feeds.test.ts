/** Secrets that are absent although no client has deleted them: after a restore, and after the end of a share. */
import { encodeHold, HOLD_KEY, runTransaction } from "@strongroom/storage";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { MemoryNode } from "../testing/memory-node.ts";
import { ModelController } from "../testing/model-controller.ts";
import type { Tenant } from "../testing/tenant.ts";

const [A, B] = ["a", "b"].map((name) => ({ extract: { key: `team/${name}/db` } }));
const FIND = { find: { path: "team" } };
const ONLY_A = { team_a_db: '{"a":"1"}' };
const BOTH = { ...ONLY_A, team_b_db: '{"b":"1"}' };
const DELETE = { dataFrom: [B], target: { deletionPolicy: "Delete" } };
const ON_HOLD = expect.stringMatching(/^False .*on hold/);
const READY = expect.stringMatching(/^True /);
/** Longer than the longest pause between two attempts. */
const RETRY_SECONDS = 35;
let node: MemoryNode;
let model: ModelController<MemoryNode>;
let shop: Tenant;

beforeEach(async () => {
  node = await MemoryNode.start();
  model = new ModelController(node);
  for (const name of ["a", "b"]) await node.put(`team/${name}/db`, { [name]: "1" });
});

afterEach(async () => {
  await model.stop();
  await node.close();
});

async function start(spec: object) {
  shop = await node.tenant(model.api, "shop");
  await shop.addExternalSecret("web", spec);
  await model.start();
}

async function stateAfter(seconds: number) {
  await node.pass(seconds);
  return [await shop.data("web"), await shop.ready("web")];
}

describe("a restored cluster on hold", () => {
  const row = encodeHold({ snapshotMs: 1000, restoredMs: 2000 });
  const wait = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
  const hold = () => runTransaction(node.store, (tx) => tx.put(HOLD_KEY, 0, row), wait);
  const release = () => node.ask("DELETE", "sys/storage/raft/hold");
  const loseB = () => node.ask("DELETE", "secret/metadata/team/b/db");
  const withoutB = (text: unknown) => String(text).replace("team/b/db", "team/b/lost");
  const template = { data: { count: "{{ len . }}" } };

  it.each([
    ["Delete", DELETE, { b: "1" }, undefined],
    ["Merge", { dataFrom: [A, B], target: { deletionPolicy: "Merge" } }, { a: "1", b: "1" }, { a: "1" }],
    ["find", { dataFrom: [FIND] }, BOTH, ONLY_A],
    ["find with a template", { dataFrom: [FIND], target: { template } }, { count: "2" }, { count: "1" }],
  ])("removes nothing until its release, also after a restart of the controller: %s", async (_, spec, kept, left) => {
    await start(spec);
    await hold();
    await loseB();
    expect(await stateAfter(2)).toEqual([kept, ON_HOLD]);
    await model.stop();
    await model.start();
    expect(await stateAfter(2)).toEqual([kept, ON_HOLD]);
    await release();
    expect(await stateAfter(RETRY_SECONDS)).toEqual([left, READY]);
  });

  it("is followed while no secret is missing", async () => {
    await hold();
    await start({ dataFrom: [FIND] });
    await model.stop();
    await model.start();
    await node.put("team/a/db", { a: "0" });
    expect(await stateAfter(2)).toEqual([{ ...BOTH, team_a_db: '{"a":"0"}' }, READY]);
  });

  it.each([
    [
      { dataFrom: [A, B], target: { deletionPolicy: "Merge" } },
      { a: "1", b: "1" },
    ],
    [{ dataFrom: [A, B] }, { a: "1", b: "1" }],
    [{ dataFrom: [FIND] }, BOTH],
  ])("takes no restored value before it knows that another secret is missing: %j", async (spec, kept) => {
    await start(spec);
    await hold();
    // An earlier round of reads must not count for this one.
    for (const a of ["2", "1"]) await node.put("team/a/db", { a }).then(() => node.pass(2));
    const { send } = node.parts.http();
    vi.spyOn(node.parts.http(), "send").mockImplementation(({ url, body, ...rest }) =>
      send({ ...rest, url: new URL(withoutB(url)), ...(body && { body: Buffer.from(withoutB(Buffer.from(body))) }) }),
    );
    await node.put("team/a/db", { a: "0" });
    expect(await stateAfter(5)).toEqual([kept, expect.stringMatching(/^False /)]);
  });

  it("comes to rest on the batch's state if single reads contradict it", async () => {
    await start({ dataFrom: [A, B] });
    await hold();
    const { send } = node.parts.http();
    vi.spyOn(node.parts.http(), "send").mockImplementation((request) =>
      send({ ...request, url: new URL(withoutB(request.url)) }),
    );
    await node.put("team/b/db", { b: "2" });
    expect(await stateAfter(5)).toEqual([{ a: "1", b: "2" }, READY]);
  });

  it("is read again after its release, since no watch may report that a secret is back", async () => {
    await start(DELETE);
    await model.stop();
    await hold();
    await loseB();
    vi.spyOn(node.parts.http(), "open").mockRejectedValue(new Error("no streams"));
    await model.start();
    await node.put("team/b/db", { b: "1" });
    expect(await stateAfter(2)).toEqual([{ b: "1" }, ON_HOLD]);
    await release();
    expect(await stateAfter(RETRY_SECONDS)).toEqual([{ b: "1" }, READY]);
    expect(model.events("Deleted")).toEqual([]);
  });

  it.each([
    ["is presumed", 500, "{}", { b: "1" }],
    ["is presumed", 200, '{"sealed":true}', { b: "1" }],
    ["is not presumed", 404, "hidden by a proxy", undefined],
  ])("%s if sys/seal-status answers %i %s", async (_, status, text, data) => {
    await start(DELETE);
    const { send } = node.parts.http();
    vi.spyOn(node.parts.http(), "send").mockImplementation(async (request) =>
      String(request.url).endsWith("/seal-status") ? { status, headers: {}, body: Buffer.from(text) } : send(request),
    );
    await loseB();
    expect((await stateAfter(5))[0]).toEqual(data);
  });
});

describe("the end of a share", () => {
  const share = (method: string, name: string) => node.ask(method, `sys/shares/secret/team/${name}/viewer:policy:app`);
  const refused = expect.stringMatching(/^False .*permission denied/);

  beforeEach(async () => {
    await node.ask("POST", "sys/policies/acl/app", { policy: "# Only shares give access." });
    for (const name of ["a", "b"]) await share("POST", name);
  });

  it("takes its keys out of a find above it, which follows the others until its own list is refused", async () => {
    await start({ ...DELETE, dataFrom: [FIND] });
    expect(await stateAfter(1)).toEqual([BOTH, READY]);
    await share("DELETE", "b");
    await node.put("team/a/db", { a: "2" });
    expect(await stateAfter(65)).toEqual([{ team_a_db: '{"a":"2"}' }, READY]);
    await share("DELETE", "a");
    expect(await stateAfter(65)).toEqual([{ team_a_db: '{"a":"2"}' }, refused]);
  });

  it.each([
    [B, { b: "1" }],
    [{ find: { path: "team/b" } }, { team_b_db: BOTH.team_b_db }],
  ])("is a refusal for %j, and deletes nothing", async (entry, data) => {
    await start({ ...DELETE, dataFrom: [entry] });
    await share("DELETE", "b");
    expect(await stateAfter(65)).toEqual([data, refused]);
  });
});
