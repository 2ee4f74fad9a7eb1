import { auth } from "@strongroom/client/http";
import { describe, expect, it } from "vitest";
import type { Part, PartedReader } from "./consumer.ts";
import { Delivery } from "./delivery.ts";
import { ModelCluster } from "./testing/model-cluster.ts";

const PATHS = ["kv/app", "db/creds/app"];

type Read = { readonly data: unknown; readonly versions: Part["versions"] };

/** A consumer with a part for each path, which falls back to the last delivery if its read fails. */
async function follow({ follows = true, leaseLimits = [30, 60] as readonly [number, number] } = {}) {
  const cluster = Object.assign(new ModelCluster(), { leaseLimits });
  const login = auth.approle({ roleId: "app" });
  const options = { connection: { addresses: ["http://n1"] }, login, consumer: { host: "h", instance: "i" } };
  const ended: string[] = [];
  let last: readonly Read[] = [];
  const read = async (reader: PartedReader, path: string, earlier: Read | undefined): Promise<Read> => {
    const part = reader.part();
    const data = (await part.secret(path).catch(() => undefined))?.data;
    if (data !== undefined || earlier === undefined)
      return { data: data?.["data"] ?? data?.["user"], versions: part.versions };
    part.fallBack(earlier.versions);
    return earlier;
  };
  cluster.put("app", "one");
  new Delivery({ ...options, follows, overlapMs: 1000 }, cluster.parts).subscribe({
    render: (reader) => Promise.all(PATHS.map((path, i) => read(reader, path, last[i]))),
    deliver: (value) => {
      last = value;
    },
    ended: ({ path }) => ended.push(path),
  });
  await cluster.pass(1);
  return { cluster, ended, values: () => last.map(({ data }) => data) };
}

describe("a part that falls back", () => {
  it("keeps its report and stops no other part, and is read again until that succeeds", async () => {
    const { cluster, ended, values } = await follow();
    cluster.put("app", "two");
    cluster.denied = ["kv/data/app"];
    await cluster.pass(200, () => expect(cluster.live("db")).toContain(values()[1]));
    expect([values()[0], ended]).toEqual(["one", []]);
    expect(cluster.reports.at(-1)).toMatchObject({ secrets: [{ version: 1 }], released: [] });
    cluster.denied = [];
    await cluster.pass(31);
    expect(values()[0]).toBe("two");
  });

  it("keeps its credential to the end, which is announced once", async () => {
    const { cluster, ended, values } = await follow();
    const [, user] = values();
    cluster.denied = ["db/creds/"];
    await cluster.pass(55);
    expect([cluster.live("db"), ended]).toEqual([[user], []]);
    await cluster.pass(60);
    cluster.put("app", "two");
    await cluster.pass(60);
    expect([values(), ended]).toEqual([["two", user], ["db/creds/app"]]);
  });
});

describe("a delivery that does not follow", () => {
  it("announces a revoked credential after its next renewal, and renews it no more", async () => {
    const { cluster, ended, values } = await follow({ follows: false, leaseLimits: [300, 3000] });
    cluster.revoke(String(values()[1]));
    await cluster.pass(215);
    expect(ended).toEqual(["db/creds/app"]);
    await cluster.pass(100);
    expect([ended.length, cluster.count("sys/leases/renew")]).toEqual([1, 1]);
  });
});
