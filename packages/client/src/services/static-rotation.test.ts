import { PassThrough } from "node:stream";
import { describe, expect, it } from "vitest";
import { DENIED, virtualContext } from "../testing/virtual-context.ts";
import { StaticRotation } from "./static-rotation.ts";

async function follow({ mayWatch = true } = {}) {
  const { context, pass, reported } = virtualContext();
  const role = { password: "1", reads: 0, isUsable: true };
  const [events, used] = [new PassThrough({ objectMode: true }), [] as (string | undefined)[]];
  const rotation = new StaticRotation(context, {
    overlapMs: 5000,
    async read() {
      role.reads++;
      return {
        data: { username: "app", password: role.password, privateKey: "", clientCertificate: "" },
        ttlSeconds: 60,
      };
    },
    watch() {
      if (mayWatch) return events;
      throw DENIED;
    },
    onRotate() {
      if (!role.isUsable) throw new Error("the application cannot switch");
    },
    onUse: (oldest) => used.push(oldest?.password),
  });
  await rotation.rotate({});
  const notify = async (type: string) => {
    events.write({ type });
    await pass(250);
  };
  return { rotation, role, used, notify, pass, reported };
}

describe("StaticRotation", () => {
  it("finds a rotation from before the watch, and uses the previous password during the overlap", async () => {
    const { rotation, role, used, notify, pass } = await follow();
    role.password = "2";
    await notify("bookmark");
    await notify("bookmark");
    expect([rotation.current().password, role.reads, used]).toEqual(["2", 2, ["1"]]);
    await pass(5000);
    expect(used).toEqual(["1", "2"]);
  });

  it("keeps its credential while it is unchanged, or the application cannot switch", async () => {
    const { rotation, role, notify, pass } = await follow();
    const first = rotation.current();
    await notify("put");
    Object.assign(role, { password: "2", isUsable: false });
    await notify("put");
    expect(rotation.current()).toBe(first);
    role.isUsable = true;
    await pass(10_000);
    expect(rotation.current().password).toBe("2");
  });

  it("reads at each scheduled rotation if the watch is refused, and says so", async () => {
    const { rotation, role, pass, reported } = await follow({ mayWatch: false });
    role.password = "2";
    await pass(65_000);
    expect([rotation.current().password, reported[0]]).toEqual(["2", DENIED]);
  });

  it("neither reads nor uses anything once it is closed, also in an overlap", async () => {
    const { rotation, role, used, notify, pass } = await follow();
    role.password = "2";
    await notify("put");
    await Promise.all([rotation.close({}), rotation.close({})]);
    await pass(65_000);
    expect([role.reads, used]).toEqual([2, ["1", undefined]]);
  });
});
