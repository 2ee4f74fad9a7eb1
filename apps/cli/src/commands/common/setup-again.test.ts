import { describe, expect, it, onTestFinished } from "vitest";
import type { Connection } from "../../http/connection.ts";
import type { Context } from "../../input/context.ts";
import { type Routes, startHarness } from "../../testing/harness.ts";
import { amendSetup } from "./setup-again.ts";
import type { SetupFlags } from "./setup-flags.ts";

const STATUS = "GET /v1/sys/storage/raft/snapshot-auto/status/main";
const CONFIG = "/v1/sys/storage/raft/snapshot-auto/config/main";
const LIST = "GET /v1/sys/storage/raft/snapshot-auto/config";
const FAILED = { last_snapshot_end: "t", last_snapshot_error: "the key is refused" };
const SAVED = { last_snapshot_end: "t", last_success_start: "t" };
const FLAGS = { admin: "ana", backups: "s3://backups/a", "s3-region": "eu-west-1", "s3-key-id": "id", yes: true };

/** Runs again with a corrected secret. The schedule has the status `after` once it is written. */
async function amend(before: Routes[string], after: object = SAVED, more: Routes = {}) {
  const node = await startHarness();
  onTestFinished(() => node.close());
  const writes = () => node.seen.filter(({ method }) => method === "POST").map(({ body }) => JSON.parse(body));
  node.routes = {
    get [STATUS]() {
      return writes().length === 0 ? before : ([200, { data: after }] as const);
    },
    [`DELETE ${CONFIG}`]: [204],
    [`POST ${CONFIG}`]: [204],
    [LIST]: [200, { data: { keys: ["other"] } }],
    ...more,
  };
  const printed: string[] = [];
  const print = (text: string) => printed.push(text);
  const terminal = { out: print, error: print, promptHidden: async () => "corrected" };
  const connection = { address: new URL(node.address), caCertificates: [] as readonly string[], token: "t" };
  const context = { terminal, environment: {} } as unknown as Context;
  const isSound = await amendSetup(context, FLAGS as SetupFlags, connection as Connection);
  return { isSound, printed: printed.join(""), writes: writes() };
}

describe("a second run of a finished set-up", () => {
  it("gives a corrected secret to a schedule that has never saved a backup", async () => {
    const { isSound, printed, writes } = await amend([200, { data: FAILED }]);
    expect(writes).toMatchObject([{ aws_s3_bucket: "backups", aws_secret_access_key: "corrected" }]);
    expect([isSound, printed]).toEqual([true, expect.stringMatching(/not applied: -admin\.\n.*saved and verified/s)]);
  });

  it("fails if the backup fails again", async () => {
    const again = await amend([200, { data: FAILED }], FAILED);
    expect(again).toMatchObject({ isSound: false, printed: expect.stringContaining("the key is refused") });
  });

  it("creates the schedule that the store's trial has refused, or gives the store's reason again", async () => {
    const none: Routes[string] = [404, { errors: [] }];
    expect(await amend(none, SAVED, { [LIST]: none })).toMatchObject({ isSound: true, writes: [{}] });
    const refused = await amend(none, SAVED, { [LIST]: none, [`POST ${CONFIG}`]: [400, { errors: ["AccessDenied"] }] });
    expect(refused).toMatchObject({ isSound: false, printed: expect.stringContaining("AccessDenied") });
  });

  it.each<[string, Routes[string], string]>([
    ["has saved a backup", [200, { data: { ...FAILED, ...SAVED } }], "To change the backups"],
    ["was replaced by another", [404, { errors: [] }], "To change the backups"],
    ["the token may not read", [403, { errors: [] }], "log in as an administrator"],
    ["a sealed node cannot show", [503, { errors: [] }], "log in as an administrator"],
  ])("leaves a schedule alone that %s, and says so", async (_, status, advice) => {
    const { isSound, printed, writes } = await amend(status);
    expect([isSound, writes]).toEqual([true, []]);
    expect(printed).toContain("not applied: -admin, -backups, -s3-region, -s3-key-id.");
    expect(printed).toContain(advice);
  });
});
