/** Rotations and `expiring` on a cluster of processes, through the command line. */
import { type LocalCluster, watchSecrets } from "@strongroom/cli";
import { Postgres, Receiver } from "@strongroom/secrets/testing";
import { afterAll, describe, expect, it } from "vitest";
import { mountDatabase } from "../../long/chaos/database-users.ts";
import { commandAt, threeNodes } from "../three-nodes.ts";

let cluster: LocalCluster;
let follower = 0;
const postgres = new Postgres();
const receiver = new Receiver();

const command = (line: string): Promise<string> => commandAt(cluster, follower, line);
const soon = (line: string) => expect.poll(() => command(line), { timeout: 90_000, interval: 500 });

threeNodes(async (up) => {
  cluster = up;
  follower = ((await cluster.leader()) + 1) % 3;
});
afterAll(() => receiver.close());

describe("a cluster", () => {
  it("rotates a secret on request, and a watcher on another node gets the new value", async () => {
    await command("kv put secret/web user=web password=first");
    await soon("kv rotation set -period=720h -key=password secret/web").toContain("scheduled");
    const watch = watchSecrets(cluster.connection((follower + 1) % 3), { path: "secret/web", values: true });
    await watch.next();
    expect(await command("kv rotate -field=version secret/web")).toBe("2");
    const password = await command("kv get -field=password secret/web");
    for await (const message of watch) {
      if (message.type !== "change" || message.version !== 2) continue;
      expect(message.data).toEqual({ user: "web", password });
      break;
    }
    expect(await command("kv rotation get -field=period secret/web")).toBe("720h0m0s");
    expect(await command("kv rotation delete secret/web")).toContain("Success!");
  }, 120_000);

  it("lists a failing static role, and the listeners of all members", async () => {
    await mountDatabase({ cluster, postgres });
    const role = "db_name=main username=absent rotation_period=5s skip_import_rotation=true";
    await command(`write database/static-roles/batch ${role}`);
    await soon("expiring -within=0s").toMatch(/failed_rotation +database\/static-roles\/batch/);
    const listed = await command("expiring -within=876000h");
    expect(new Set(listed.match(/(?<=listener_certificate .*member )\S+/g)).size).toBe(3);
    await command("delete database/static-roles/batch");
  }, 120_000);

  it("offers a webhook the same value again after the leader was killed during the call", async () => {
    const leader = await cluster.leader();
    follower = (leader + 1) % 3;
    const called = new Promise((resolve) => {
      receiver.answer = resolve;
    });
    await command("kv put secret/app user=app password=first");
    await command(`kv rotation set -period=5s -key=password -webhook-url=${await receiver.listen()} secret/app`);
    await called;
    await command("kv rotation set -period=1h secret/app");
    await cluster.kill(leader);
    receiver.respondWith(204);
    await soon("kv get -field=password secret/app").toBe(receiver.calls[0]?.value);
    const [first, ...repeated] = receiver.calls.map(({ value }) => value);
    expect(repeated).toEqual([first]);
    expect(await command("kv get -version=1 -field=password secret/app")).toBe("first");
    expect(await command("expiring -format=json")).toContain("has not reported its certificates");
  }, 180_000);
});
