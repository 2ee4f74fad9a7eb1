import type { Verdict } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { bodyOf } from "../testing/index.ts";
import { clientToken, streamScene } from "../testing/scenes/streams.ts";

const APP = "secret/data/app";
const OLD_READER = "no: 1 reader has last read an old version, without reporting";
const queryOf = (text: string) => new Map([...new URLSearchParams(text)].map(([name, value]) => [name, [value]]));

/** One consumer reports the current version. The token that asks may only list the consumers of the secret. */
async function scene() {
  const world = await streamScene();
  const { node, time } = world;
  await world.policy("client", { "secret/data/*": ["read"], "plain/*": ["read"] });
  await world.write("sys/policies/acl/deploy", { policy: 'path "sys/consumers/+/app" { capabilities = ["read"] }' });
  const [token, deploy] = [await clientToken(world), await clientToken(world, { policies: ["deploy"] })];
  const post = (path: string, body: object) =>
    node.call("update", path, { token, body: { host: "h", instance: "i", ...body } });
  const report = (version: number, more: object = {}, path = APP) =>
    post("sys/consumer-reports", { secrets: [{ path, version }], ...more });
  let version = 0;
  const rotate = async () => {
    time.advance(5000);
    await world.put("app", { value: ++version });
    await report(version);
    time.advance(5000);
  };
  const listing = async (query = "since=24h", path = "secret/app") =>
    bodyOf(await node.call("read", `sys/consumers/${path}`, { token: deploy, query: queryOf(query) })) as {
      verdict: Verdict;
    };
  const ask = async (query?: string, path?: string) => {
    const { verdict } = await listing(query, path);
    return verdict.answer === "yes" ? "yes" : `${verdict.answer}: ${verdict.reasons.join("; ")}`;
  };
  const read = (as: string, path = APP, query = "") => node.call("read", path, { token: as, query: queryOf(query) });
  const forget = (query: string) => node.call("delete", "sys/consumers/secret/app", { query: queryOf(query) });
  const runJobs = () => node.core.background.run("scheduler");
  await rotate();
  return { world, token, post, report, rotate, listing, ask, read, forget, runJobs };
}

describe("the verdict about the holders of a secret", () => {
  it("counts a reader of an old version without naming it, until it reads again or is accepted", async () => {
    const { world, rotate, listing, ask, read } = await scene();
    const cron = await clientToken(world, { display_name: "cron" });
    await read(cron);
    expect(await ask()).toBe("yes");
    await rotate();
    expect([await ask(), await ask("accept_readers=true")]).toEqual([OLD_READER, "yes"]);
    expect(JSON.stringify(await listing())).not.toContain("cron");
    await read(cron);
    expect(await ask()).toBe("yes");
  });

  it("counts the token of a current consumer if its last read names an old version", async () => {
    const { token, rotate, ask, read } = await scene();
    await rotate();
    await read(token, APP, "version=1");
    expect(await ask()).toBe(OLD_READER);
  });

  it("judges the read of a secret without versions by its time", async () => {
    const { world, ask, read } = await scene();
    const cron = await clientToken(world);
    await world.write("sys/mounts/plain", { type: "kv" });
    const answers = [];
    for (const waitMs of [0, 1000]) {
      await world.write("plain/app", { waitMs });
      world.time.advance(waitMs);
      await read(cron, "plain/app");
      answers.push(await ask("since=24h", "plain/app"));
    }
    expect(answers).toEqual([OLD_READER, "unknown: no consumer reports the secret"]);
  });

  it("is unknown without a whole search", async () => {
    const { world, ask } = await scene();
    expect(await ask("")).toBe("unknown: readers that do not report were not searched for");
    const [member] = await world.node.dependencies.auditMembers();
    const gaps = [{ node: "node-2", kind: "unreachable", message: "it did not answer" }];
    const away = { ...member, search: async () => ({ requests: [], more: false, gaps, namesTokens: true }) };
    Object.assign(world.node.dependencies, { auditMembers: async () => [member, away] });
    expect(await ask()).toBe("unknown: the search for readers is incomplete (unreachable)");
    expect(await ask("since=24h&accept_readers=true")).toBe("yes");
  });

  it("covers a follower and its holders, but takes neither the reference nor its author for a reader", async () => {
    const { world, report, rotate, ask, read, runJobs } = await scene();
    await world.write("secret/references/copy", { keys: { value: "secret/app#value" } });
    await rotate();
    expect(await ask()).toBe("no: 1 follower has not received the change");
    await runJobs();
    await report(1, {}, "secret/data/copy");
    expect(await ask()).toBe("no: 1 consumer has an old version");
    await report(2, {}, "secret/data/copy");
    expect(await ask()).toBe("yes");
    await read(await clientToken(world), "secret/data/copy", "version=1");
    expect(await ask()).toBe(OLD_READER);
  });

  it("is no while a broken reference serves the old value, but not for a key that has another source", async () => {
    const { world, report, ask, runJobs } = await scene();
    await world.put("other", { value: 1 });
    await world.write("secret/references/copy", { keys: { a: "secret/app#value", b: "secret/other#value" } });
    await world.write("secret/data/other", { data: { renamed: 2 } });
    await runJobs();
    expect(await ask()).toBe("yes");
    await world.write(APP, { data: { renamed: 2 } });
    await report(2);
    await runJobs();
    expect(await ask()).toBe("no: 1 follower has not received the change");
  });

  it("tells the processes of one name apart, and keeps each until it is forgotten", async () => {
    const { world, report, rotate, ask, forget, runJobs } = await scene();
    for (const process of ["2", "3"]) await report(1, { process });
    await rotate();
    await forget("consumer=h/i%233");
    expect(await ask()).toBe("no: 1 consumer has an old version: h/i#2 (token(client,default))");
    for (let day = 0; day < 3; day++) {
      world.time.skip(86_400_000);
      await runJobs();
    }
    await report(2);
    expect(await ask()).toContain("no: 1 silent consumer has an old version");
    expect(bodyOf(await forget("silent=true"))).toMatchObject({ forgotten: 1 });
    expect(await ask()).toBe("yes");
  });

  it("counts a consumer once, however many secrets of a folder it holds", async () => {
    const { world, post } = await scene();
    const names = ["shop/a", "shop/b"];
    for (const name of [...names, ...names]) await world.put(name, { value: 1 });
    await post("sys/consumer-reports", { secrets: names.map((name) => ({ path: `secret/data/${name}`, version: 1 })) });
    const query = queryOf("accept_readers=true");
    expect(bodyOf(await world.node.call("read", "sys/consumers/secret/shop/", { query }))).toMatchObject({
      verdict: { reasons: ["1 consumer has an old version: h/i (token(client,default))"] },
    });
  });

  it("is no while a consumer has the version in a turn that has not ended well", async () => {
    const { world, post, rotate, ask } = await scene();
    const turn = { group: "web", turn: "t" };
    await post("sys/rollouts/take", turn);
    expect(await ask()).toBe("yes");
    await rotate();
    expect(await ask()).toContain("no: 1 consumer has yet to finish a turn");
    await post("sys/rollouts/finish", { ...turn, result: "failed" });
    await post("sys/consumer-reports", { released: [APP] });
    await post("sys/consumer-reports", { host: "other", secrets: [{ path: APP, version: 2 }] });
    expect(await ask("accept_readers=true")).toContain("no: 1 consumer has failed in a rollout: h/i");
    world.time.advance(1000);
    await post("sys/rollouts/finish", { ...turn, result: "healthy" });
    expect(await ask()).toBe("yes");
  });
});
