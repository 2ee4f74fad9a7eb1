/** Schedules for `rotate-root` on a whole node, with virtual time and the test servers of Google Cloud and Azure. */
import { CATALOGUE } from "@strongroom/catalogue";
import { AzureGraph, GoogleIam, googleFailure } from "@strongroom/cloud/testing";
import { encodeHold, HOLD_KEY, runTransaction } from "@strongroom/storage";
import type { MemoryCluster } from "@strongroom/system/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { SAMPLE_BODIES } from "../routes/samples.ts";
import { type Body, clientWith, jobRecords, linkScene, rule, runLink } from "./links/link-scene.ts";

const HOUR_S = 3600;
const DAY_S = 24 * HOUR_S;
const DEFAULTS = { disable_automated_rotation: false, rotation_period: 0, rotation_schedule: "", rotation_window: 0 };

/** The settings of each backend that has a root credential. */
const ROOTS = CATALOGUE.flatMap(({ category, type, routes }) =>
  routes
    .filter(({ pattern }) => pattern.includes("rotate-root"))
    .map(({ effects }) => `${category === "auth" ? "auth/" : ""}${type}/${effects?.update?.also}`),
);

let world: MemoryCluster;
let google: GoogleIam;
let azure: AzureGraph;

beforeEach(async () => {
  [google, azure] = [new GoogleIam(), new AzureGraph()];
  [world] = await Promise.all([linkScene(), google.listen(), azure.listen()]);
});

afterEach(() => Promise.all([world.node.core.close(), google.close(), azure.close()]));

const read = (path: string) => world.read(path);
const rotations = () => jobRecords(world, "rotation").map(({ request, error }) => [request.path, error ?? ""]);

/** Enables the backend of a path such as `auth/gcp/config`. */
function enable(path: string, namespace = ""): Promise<unknown> {
  const [, auth, type] = /^(auth\/)?(\w+)/.exec(path) ?? [];
  return world.write(`${namespace}sys/${auth ?? "mounts/"}${type}`, { type });
}

async function schedule(fields: object, namespace = ""): Promise<void> {
  await enable("gcp", namespace);
  await world.write(`${namespace}gcp/config`, { ...google.fields(), ...fields });
}

/** Lets time pass, and returns whether the clouds have other credentials afterwards. None may be left over. */
async function rotatesAfter(seconds: number): Promise<boolean> {
  const before = [...google.objects(), ...azure.objects()];
  await runLink(world, seconds);
  const after = [...google.objects(), ...azure.objects()];
  expect(after).toHaveLength(before.length);
  return after.join() !== before.join();
}

async function failures(): Promise<unknown[]> {
  const items = (await read("sys/expiring"))?.["items"] as { kind: string }[];
  return items.filter(({ kind }) => kind === "failed_rotation");
}

/** Returns the cron schedule for this time of each day. */
function dailyIn(seconds: number): string {
  const date = new Date(world.time.wallMs() + seconds * 1000);
  return `${date.getUTCMinutes()} ${date.getUTCHours()} * * *`;
}

describe("the settings of a root credential", () => {
  it("take a schedule wherever there is rotate-root, and show it as Vault does", async () => {
    expect(ROOTS).toHaveLength(9);
    for (const pattern of ROOTS) {
      const path = pattern.replace(":name", "main");
      const after = async (fields: object) => {
        await world.write(path, { ...SAMPLE_BODIES[pattern], ...fields });
        return read(path);
      };
      await enable(path);
      expect(await after({}), path).toMatchObject(DEFAULTS);
      expect(await after({ ...DEFAULTS, rotation_period: "720h" })).toMatchObject({ rotation_period: 30 * DAY_S });
      const cron = { ...DEFAULTS, rotation_schedule: "0 0 * * SAT", rotation_window: 120 };
      expect(await after({ rotation_schedule: "0 0 * * SAT", rotation_window: "2m" })).toMatchObject(cron);
      expect(await after({})).toMatchObject({ ...cron, last_vault_rotation: null });
      const disabled = { disable_automated_rotation: true };
      expect(await after(disabled)).toMatchObject({ ...cron, ...disabled, next_vault_rotation: null });
      expect(await after({ ...DEFAULTS, ...disabled })).toMatchObject({ ...DEFAULTS, ...disabled });
    }
  });

  it.each([
    [{ rotation_period: 4 }, "5 seconds or more"],
    [{ rotation_period: 60, rotation_schedule: "* * * * *" }, "exclude each other"],
    [{ rotation_period: 60, rotation_window: 60 }, "needs a rotation_schedule"],
    [{ rotation_schedule: "0 0 30 2 *" }, "no date matches"],
  ])("stay as they are after %j", async (fields, message) => {
    await schedule({});
    await expect(world.write("gcp/config", { ...fields, ttl: 60 })).rejects.toThrow(message);
    expect(await read("gcp/config")).toMatchObject({ ...DEFAULTS, ttl: 0 });
  });

  it("lose their schedule when they are deleted", async () => {
    await enable("azure");
    await world.write("azure/config", { ...azure.fields(), rotation_period: "1h" });
    await world.data("delete", "azure/config");
    await world.write("azure/config", azure.fields());
    expect([await read("azure/config"), await rotatesAfter(DAY_S)]).toMatchObject([DEFAULTS, false]);
  });

  it("warn of a schedule without a credential", async () => {
    await enable("aws");
    expect(await world.node.call("update", "aws/config/root", { body: { rotation_period: "1h" } })).toMatchObject({
      warnings: [expect.stringContaining("will fail: there is nothing to rotate: configure access_key")],
    });
  });

  it("meet the gates of rotate-root when they start or change a schedule", async () => {
    await schedule({});
    const gate = 'control_group = { factor "f" { identity { group_names = ["approvers"] approvals = 1 } } }';
    await world.policy(
      "admin",
      `${rule("gcp/config", "update")} path "gcp/config/rotate-root" { capabilities = ["update"] ${gate} }`,
    );
    const admin = await clientWith(world, ["admin"]);
    await world.write("gcp/config", { ttl: 60 }, admin);
    await world.write("gcp/config", { rotation_period: "1h" }, admin).catch(() => undefined);
    expect(await read("gcp/config")).toMatchObject({ ttl: 60, rotation_period: 0 });
    await world.write("gcp/config", { rotation_schedule: "0 3 * * *", rotation_window: "1h" });
    await world.write("gcp/config", { rotation_window: 0 }, admin).catch(() => undefined);
    expect(await read("gcp/config")).toMatchObject({ rotation_window: 3600 });
  });

  it("are not needed for rotate-root of a login", async () => {
    await enable("auth/gcp");
    await world.write("auth/gcp/config", google.fields());
    expect(await world.write("auth/gcp/config/rotate-root")).toEqual({
      private_key_id: (await read("auth/gcp/config"))?.["private_key_id"],
    });
  });
});

describe("a scheduled rotation", () => {
  it.each(["gcp/config/rotate-root", "auth/gcp/config/rotate-root", "azure/rotate-root", "auth/azure/rotate-root"])(
    "does %s after each period, and is audited",
    async (path) => {
      const config = path.replace(/(?:config\/)?rotate-root/, "config");
      const fields = path.includes("gcp") ? google.fields() : { ...azure.fields(), resource: "api" };
      await enable(path);
      await world.write(config, { ...fields, rotation_period: "2h" });
      for (let round = 0; round < 2; round++) {
        expect(await rotatesAfter(HOUR_S)).toBe(false);
        // Terraform writes the same settings again.
        await world.write(config, { rotation_period: "2h" });
        expect(await rotatesAfter(HOUR_S + 1)).toBe(true);
      }
      expect(rotations()).toEqual(Array(2).fill([path, ""]));
      const { last_vault_rotation: last, next_vault_rotation: next } = (await read(config)) ?? {};
      expect(Date.parse(String(next)) - Date.parse(String(last))).toBe(2 * HOUR_S * 1000);
    },
  );

  it.each(["gcp", "azure"])("of %s is not undone by a write of the first credential", async (type) => {
    const first = { ...(type === "gcp" ? google : azure).fields(), rotation_period: "1h" };
    const config = `${type}/config`;
    await enable(type);
    await world.write(config, first);
    await world.write(config, first);
    for (let round = 0; round < 3; round++) {
      expect(await rotatesAfter(HOUR_S + 1)).toBe(true);
      await expect(world.write(config, first)).rejects.toThrow("a rotation has replaced this");
    }
    await expect(world.write(config, { ...first, rotation_period: 0 })).rejects.toThrow("a rotation has replaced this");
  });

  it.each([
    ["gcp/config/rotate-root", "credentials"],
    ["azure/rotate-root", "client_secret"],
  ])("on request at %s is not undone by a write of the first %s either", async (path, field) => {
    const first: Body = (field === "credentials" ? google : azure).fields();
    const config = path.replace(/(?:config\/)?rotate-root/, "config");
    await enable(path);
    await world.write(config, first);
    for (let round = 0; round < 2; round++) {
      await world.write(path);
      await world.write(config, {});
      await expect(world.write(config, first)).rejects.toThrow(`a rotation has replaced this ${field}`);
    }
    await world.write(config, { [field]: String(first[field]).replace(/(?<=.)/, " ") });
    await world.write(config, first);
  });

  it("begins a new period after a rotation on request", async () => {
    await schedule({ rotation_period: "2h" });
    await runLink(world, HOUR_S);
    await world.write("gcp/config/rotate-root");
    expect([await rotatesAfter(HOUR_S + 1), await rotatesAfter(HOUR_S)]).toEqual([false, true]);
  });

  it.each(["disable_automated_rotation", "paused"])("waits while %s is set, and then for a period", async (field) => {
    await schedule({ rotation_period: "1h", [field]: true });
    expect(await rotatesAfter(DAY_S)).toBe(false);
    const request = world.write("gcp/config/rotate-root");
    await (field === "paused" ? expect(request).rejects.toThrow("paused") : request);
    await runLink(world, DAY_S);
    await world.write("gcp/config", { [field]: false });
    expect([await rotatesAfter(HOUR_S - 10), await rotatesAfter(20)]).toEqual([false, true]);
  });

  it("waits while its namespace is locked, the cluster is on hold, or the node is sealed", async () => {
    await world.write("sys/namespaces/shop");
    await schedule({ rotation_period: "1h" }, "shop/");
    const { store, core } = world.node;
    const wait = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
    let unlock_key: unknown;
    const stops = [
      [
        async () => ({ unlock_key } = (await world.write("sys/namespaces/api-lock/lock/shop")) ?? {}),
        () => world.write("sys/namespaces/api-lock/unlock/shop", { unlock_key }),
      ],
      [
        () => runTransaction(store, (tx) => tx.put(HOLD_KEY, 0, Uint8Array.of(1)), wait),
        () => runTransaction(store, (tx) => tx.delete(HOLD_KEY), wait),
      ],
      [() => world.write("sys/seal"), () => world.node.unseal()],
    ] as const;
    for (const [stop, resume] of stops) {
      const before = google.objects();
      await stop();
      world.time.advance(DAY_S * 1000);
      await core.background.run("scheduler");
      expect(google.objects()).toEqual(before);
      await resume();
      // The job of a locked namespace is parked.
      await world.runTasks("job-keeper");
      await runLink(world, 2);
      expect(google.objects()).not.toEqual(before);
    }
  });

  it("is a task of the hold if it was due before a restore", async () => {
    await schedule({ rotation_period: "1h" });
    const snapshotMs = Math.floor(world.time.wallMs());
    const hold = encodeHold({ snapshotMs, restoredMs: snapshotMs + DAY_S * 1000 });
    const wait = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
    await runTransaction(world.node.store, (tx) => tx.put(HOLD_KEY, 0, hold), wait);
    await runLink(world, DAY_S);
    expect((await read("sys/storage/raft/hold"))?.["tasks"]).toContainEqual(
      expect.objectContaining({ kind: "password", path: "gcp/config" }),
    );
  });

  it("is listed while it fails, and is repeated until it succeeds", async () => {
    await schedule({ rotation_period: "1h" });
    google.fault = ({ url }) =>
      url.pathname.endsWith(":upload") ? googleFailure(403, "PERMISSION_DENIED") : undefined;
    expect(await rotatesAfter(HOUR_S + 1)).toBe(false);
    expect(await failures()).toMatchObject([{ name: "gcp/config" }]);
    expect(rotations()).toEqual([["gcp/config/rotate-root", expect.stringContaining("403")]]);
    google.fault = () => undefined;
    expect([await rotatesAfter(61), await failures()]).toEqual([true, []]);
  });

  it("begins only within its window, and is listed from a missed one until the next success", async () => {
    await schedule({ rotation_schedule: dailyIn(2 * HOUR_S), rotation_window: "1h" });
    expect([await rotatesAfter(HOUR_S), await rotatesAfter(HOUR_S + 60)]).toEqual([false, true]);
    expect(await rotatesAfter(DAY_S + 2 * HOUR_S)).toBe(false);
    expect(await rotatesAfter(HOUR_S)).toBe(false);
    expect(await failures()).toMatchObject([
      { name: "gcp/config", detail: expect.stringContaining("missed its window") },
    ]);
    expect([await rotatesAfter(DAY_S - 3 * HOUR_S), await failures()]).toEqual([true, []]);
  });
});
