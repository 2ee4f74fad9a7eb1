import { approleFactory } from "@strongroom/auth";
import { DAY_MS, type Verdict } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { VirtualTime } from "@strongroom/runtime/testing";
import { kvFactory } from "@strongroom/secrets";
import { MemoryStore } from "@strongroom/storage/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { authOf, bodyOf, TestNode } from "../testing/index.ts";

const APP = "secret/data/app";
const ROLE = "auth/approle/role/web";
const OLD_READER = "no: 1 reader has last read an old version, without reporting";
const UNATTRIBUTED = expect.stringMatching(/^unknown: 1 reader .* does not name its reads$/);
const NO_CONSUMER = "unknown: no consumer reports the secret";
const queryOf = (query: Record<string, string>) =>
  new Map(Object.entries(query).map(([name, value]) => [name, [value]]));

/** All programs log in with one role, from one address. Five seconds pass before each request. */
async function scene() {
  const time = new VirtualTime();
  const node = new TestNode([kvFactory, approleFactory], {
    store: new MemoryStore({ clock: time, timers: nodeTimers }),
    background: false,
  });
  onTestFinished(() => node.close());
  await node.initialize();
  const call: TestNode["call"] = (...request) => {
    time.advance(5000);
    return node.call(...request);
  };
  const write = (path: string, body: object) => call("update", path, { body });
  await write("sys/mounts/secret", { type: "kv-v2" });
  await write("sys/policies/acl/app", { policy: 'path "secret/data/*" { capabilities = ["read"] }' });
  await write("sys/auth/approle", { type: "approle" });
  await write(ROLE, { role_id: "id", bind_secret_id: false, token_bound_cidrs: "0.0.0.0/0", token_policies: "app" });
  const rotate = () => write(APP, { data: {} });
  await rotate();
  const logIn = async () => authOf(await write("auth/approle/login", { role_id: "id" })).token;
  const headersOf = (name?: string) => (name === undefined ? {} : { "strongroom-consumer": [name] });
  const read = async (token: string, name?: string, query = {}) => {
    const result = await call("read", APP, { token, headers: headersOf(name), query: queryOf(query) });
    return (bodyOf(result) as { metadata: { version: number } }).metadata.version;
  };
  /** Starts a consumer, which logs in, reads and reports. */
  const start = async (host: string, { namesReads = true } = {}) => {
    const [token, name] = [await logIn(), namesReads ? `${encodeURIComponent(host)}/i/1` : undefined];
    const post = (body: object) =>
      call("update", "sys/consumer-reports", {
        token,
        headers: headersOf(name),
        body: { host, instance: "i", ...body },
      });
    const report = (version: number) => post({ secrets: [{ path: APP, version }] });
    const refresh = async () => report(await read(token, name));
    await refresh();
    return { token, report, refresh, stop: (more = {}) => post({ released: [APP], ...more }) };
  };
  const ask = async () => {
    const result = await call("read", "sys/consumers/secret/app", { query: queryOf({ since: "24h" }) });
    const { verdict } = bodyOf(result) as { verdict: Verdict };
    return verdict.answer === "yes" ? "yes" : `${verdict.answer}: ${verdict.reasons.join("; ")}`;
  };
  const forget = async (consumer: string, as = {}) =>
    bodyOf(await call("delete", "sys/consumers/secret/app", { ...as, query: queryOf({ consumer, since: "24h" }) }));
  const readers = async () => {
    const result = await call("read", "sys/unreported-readers", { query: queryOf({ path: "secret/app" }) });
    return (bodyOf(result) as { readers: { token: string }[] }).readers;
  };
  return { time, node, call, write, rotate, logIn, read, start, ask, forget, readers };
}

describe("a read that names its consumer", () => {
  it("belongs to that report over a restart, and hides no other reader of the role", async () => {
    const { rotate, logIn, read, start, ask } = await scene();
    await start("shop/wëb 1");
    const worker = await logIn();
    await read(worker);
    await rotate();
    await start("shop/wëb 1");
    expect(await ask()).toBe(OLD_READER);
    await read(worker);
    expect(await ask()).toBe("yes");
  });

  it("is a reader's after its consumer has stopped, also while the log time is ahead of the clocks", async () => {
    const { time, node, rotate, read, start, ask } = await scene();
    Object.assign(node.store, { logTimeMs: () => Math.floor(time.wallMs()) + DAY_MS });
    await rotate();
    const [stopped, other] = [await start("web"), await start("other")];
    await stopped.stop();
    expect(await ask()).toBe("yes");
    await read(stopped.token, "web/i/1");
    await rotate();
    await other.refresh();
    expect(await ask()).toBe(OLD_READER);
  });

  it("hides no script that has the consumer's token", async () => {
    const { rotate, read, start, ask } = await scene();
    const agent = await start("web");
    await read(agent.token);
    await rotate();
    await agent.refresh();
    expect(await ask()).toBe(OLD_READER);
  });

  it.each(["web/i/2", "web/i/1/x", "web/%", "web/i\n", `web/i/${"1".repeat(2000)}`])(
    "is a reader's if no report has the name (%#)",
    async (name) => {
      const { rotate, logIn, read, start, ask } = await scene();
      await read(await logIn(), name);
      await rotate();
      await start("web");
      expect(await ask()).toBe(OLD_READER);
    },
  );

  it.each(["another entity", "limited uses"])("is a reader's if its token has %s", async (kind) => {
    const { write, rotate, logIn, read, start, ask } = await scene();
    const web = await start("web");
    await write(ROLE, { token_num_uses: 5 });
    await read(kind === "limited uses" ? await logIn() : authOf(await write("auth/token/create", {})).token, "web/i/1");
    await rotate();
    await web.refresh();
    expect(await ask()).toBe(OLD_READER);
  });

  it("counts if it asks for an old version, or comes after the consumer has stopped", async () => {
    const { rotate, read, start, ask } = await scene();
    const [web, other] = [await start("web"), await start("other")];
    await rotate();
    // As in the controller, one read serves both.
    await other.refresh();
    await web.report(2);
    expect(await ask()).toBe("yes");
    await read(web.token, "web/i/1", { version: "1" });
    expect(await ask()).toBe(OLD_READER);
    await web.stop();
    expect(await ask()).toBe("yes");
    await read(web.token, "web/i/1", { version: "1" });
    expect(await ask()).toBe(OLD_READER);
  });

  it.each(["start", "quick restart"])("counts if the first report after a %s is refused", async (kind) => {
    const { time, node, call, write, rotate, logIn, start, ask } = await scene();
    const as = { token: await logIn(), headers: { "strongroom-consumer": ["web/i/1"] } };
    if (kind === "quick restart") await (await start("web")).stop();
    time.advance(500);
    await node.call("read", APP, as);
    await rotate();
    await start("other");
    await write("sys/policies/acl/app", { policy: "# withdrawn" });
    const body = { host: "web", instance: "i", secrets: [{ path: APP, version: 1 }] };
    const reply = await call("update", "sys/consumer-reports", { ...as, body });
    expect([bodyOf(reply), await ask()]).toMatchObject([{ refused: [{ path: APP }] }, OLD_READER]);
  });

  it.each([-1500, 0, 1500])(
    "counts right after a stop with the same token, at a clock skew of %i ms",
    async (skewMs) => {
      const { time, node, rotate, start, ask } = await scene();
      vi.spyOn(node.store, "logTimeMs").mockImplementation(() => Math.floor(time.wallMs()) - skewMs);
      for (const host of ["ended", "restarted"]) {
        const { token } = await start(host);
        const as = { token, headers: { "strongroom-consumer": [`${host}/i/1`] } };
        await node.call("read", APP, as);
        await node.call("update", "sys/consumer-reports", { ...as, body: { host, instance: "i", released: [APP] } });
        time.advance(10);
        if (host === "restarted") await node.call("read", APP, as);
        await rotate();
        await start("other");
        expect(await ask()).toBe(host === "ended" ? "yes" : OLD_READER);
      }
    },
  );

  it("counts if the secret was created again with the reported number", async () => {
    const { call, rotate, start, ask } = await scene();
    await start("web");
    await call("delete", "secret/metadata/app");
    await rotate();
    expect(await ask()).toBe(OLD_READER);
  });
});

describe("a consumer that does not name its reads", () => {
  it("vouches only for the token of its report, and leaves the others of its role unknown", async () => {
    const { rotate, start, ask, forget } = await scene();
    const web = await start("web", { namesReads: false });
    await rotate();
    await web.refresh();
    expect(await ask()).toBe("yes");
    await rotate();
    await start("web", { namesReads: false });
    expect(await ask()).toEqual(UNATTRIBUTED);
    await forget(ROLE);
    expect(await ask()).toBe("yes");
  });

  it("may have passed its value on when it stops, but not when an operator forgets it", async () => {
    const { rotate, start, ask, forget } = await scene();
    await start("gone", { namesReads: false });
    await forget("gone");
    await rotate();
    const web = await start("web");
    expect(await ask()).toBe("yes");
    await (await start("compose", { namesReads: false })).stop();
    await rotate();
    await web.refresh();
    expect(await ask()).toEqual(UNATTRIBUTED);
  });
});

describe("a consumer that has passed its value on", () => {
  async function passedOn() {
    const world = await scene();
    await (await world.start("compose")).stop({ passed_on: true });
    await world.rotate();
    await world.start("web");
    expect(await world.ask()).toBe(OLD_READER);
    return world;
  }

  it("is a reader until it passes the current one on", async () => {
    const { start, ask, readers } = await passedOn();
    expect(await readers()).toMatchObject([{ consumer: "compose/i", role: ROLE, version: 1 }]);
    await (await start("compose")).stop({ passed_on: true });
    expect(await ask()).toBe("yes");
  });

  it("stays one through a later run that fails, until it is forgotten", async () => {
    const { start, ask, forget } = await passedOn();
    await (await start("compose")).stop();
    expect(await ask()).toBe(OLD_READER);
    await forget("compose");
    expect(await ask()).toBe("yes");
  });

  it("counts only in the period of the search", async () => {
    const { time, start, ask } = await passedOn();
    await start("compose");
    time.skip(86_400_000);
    expect(await ask()).toBe("yes");
  });
});

describe("a forgotten reader", () => {
  it("lets a restart end in yes without any consumer, and counts again at the next rotation", async () => {
    const { rotate, logIn, read, ask, forget } = await scene();
    await read(await logIn());
    expect(await ask()).toBe(NO_CONSUMER);
    await rotate();
    const restarted = await logIn();
    await read(restarted);
    expect(await ask()).toBe(OLD_READER);
    expect(await forget(ROLE)).toEqual({ forgotten: 0, old_readers: 1, current_readers: 1, remaining: 0 });
    expect(await ask()).toBe("yes");
    await rotate();
    expect(await ask()).toBe(OLD_READER);
    await read(restarted);
    expect(await ask()).toBe(NO_CONSUMER);
    await forget(ROLE);
    expect(await ask()).toBe("yes");
    await rotate();
    expect(await ask()).toBe(OLD_READER);
  });

  it("is one token, whose end the list shows, and whose later reads count", async () => {
    const { write, rotate, logIn, read, start, ask, forget, readers } = await scene();
    const [ended, live] = [await logIn(), await logIn()];
    for (const token of [live, ended]) await read(token);
    await write("auth/token/revoke", { token: ended });
    await rotate();
    await start("web");
    const listed = await readers();
    expect(listed).toMatchObject([{ token_ended: true }, { token_ended: false }]);
    const answers = [];
    for (const { token } of listed) answers.push(await forget(token).then(ask));
    expect(answers).toEqual([OLD_READER, "yes"]);
    await read(live, undefined, { version: "1" });
    expect(await ask()).toBe(OLD_READER);
  });

  it("stays a reader of a follower for which the token may not forget", async () => {
    const { call, write, logIn, forget } = await scene();
    await write(APP, { data: { a: 1 } });
    await write("secret/references/copy", { keys: { a: "secret/app#a" } });
    await call("read", "secret/data/copy", { token: await logIn() });
    await write(APP, { data: { a: 2 } });
    await write("sys/policies/acl/deploy", { policy: 'path "sys/consumers/secret/app" { capabilities = ["delete"] }' });
    const { token } = authOf(await write("auth/token/create", { policies: ["deploy"] }));
    expect([await forget(ROLE, { token }), await forget(ROLE)]).toMatchObject([{ old_readers: 0 }, { old_readers: 1 }]);
  });
});
