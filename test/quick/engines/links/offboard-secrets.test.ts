/** The secrets that an offboarded client knows are rotated or due. */
import { DAY_MS } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { currentVersion, runLink, storeWebhookInFormat1 } from "./link-scene.ts";
import {
  column,
  due,
  later,
  login,
  offboard,
  offboardScene,
  plan,
  read,
  receiver,
  start,
  webhook_url,
  world,
} from "./offboard-scene.ts";

offboardScene();

describe("the secrets that a client knows", () => {
  it("are those with a value that it has read, in whichever version and under whichever key", async () => {
    await start();
    const names = ["same", "renamed", "changed", "deleted", "destroyed", "unread"];
    for (const name of names) await world.put(name, { user: "app", password: `old ${name}` });
    await world.write("sys/mounts/plain", { type: "kv" });
    for (const name of ["kept", "written"]) await world.write(`plain/${name}`, { password: "old" });
    later();
    const paths = names.slice(0, -1).map((name) => `secret/data/${name}`);
    await read(await login("mia"), ...paths, "plain/kept", "plain/written", "secret/data/absent");
    await world.put("same", { user: "app", password: "old same", more: "new" });
    await world.put("renamed", { nested: { pass: "old renamed" } });
    for (const name of ["changed", "destroyed"]) await world.put(name, { user: "app", password: "new" });
    await world.data("delete", "secret/data/deleted");
    await world.write("secret/destroy/destroyed", { versions: [1] });
    await world.write("plain/written", { password: "old" });
    await world.write("sys/remount", { from: "plain", to: "moved" });
    expect(column((await plan("mia")).secrets, "path", "keys", "certain")).toEqual([
      "moved/kept password true",
      "moved/written password false",
      "secret/data/destroyed password false",
      "secret/data/renamed nested true",
      "secret/data/same password true",
    ]);
  });

  it("include those that were written and read while the log time was ahead of the clocks", async () => {
    await start();
    await world.write("sys/mounts/plain", { type: "kv" });
    await world.write("plain/again", { password: "old" });
    world.time.jumpWall(DAY_MS);
    const mia = await login("mia");
    await read(mia, "plain/again");
    await world.write("plain/again", { password: "new" });
    world.time.jumpWall(-DAY_MS);
    await world.write("plain/fresh", { password: "old" });
    await world.put("fresh", { password: "old" });
    later();
    await read(mia, "plain/again", "plain/fresh", "secret/data/fresh");
    expect(column((await plan("mia")).secrets, "path", "certain")).toEqual([
      "plain/again true",
      "plain/fresh true",
      "secret/data/fresh true",
    ]);
  });

  it("are rotated if they can be, and are otherwise due until their values change", async () => {
    await start();
    await world.put("two", { password: "a", api_key: "b" });
    await world.put("note", { text: "public" });
    await world.write("sys/mounts/plain", { type: "kv" });
    await world.write("plain/a", { password: "old" });
    for (const name of ["db", "two"]) await world.write(`secret/rotation/${name}`, { period: "720h", key: "password" });
    later();
    await read(await login("mia"), "secret/data/db", "secret/data/two", "secret/data/note", "plain/a");
    const { secrets, clean } = await offboard("mia", { rotate: true });
    expect(clean).toBe(true);
    expect(column(secrets, "path", "state", "keys")).toEqual([
      "plain/a due password",
      "secret/data/db rotated password",
      "secret/data/note due text",
      "secret/data/two due api_key",
    ]);
    await world.write("plain/a", { password: "old" });
    await world.write("sys/expiring/dismiss", { path: "secret/data/note" });
    await runLink(world);
    expect(await due()).toEqual(["plain/a", "secret/data/two"]);
    await world.write("plain/a", { password: "new" });
    await world.put("two", { password: "c", api_key: "d" });
    expect(await due()).toEqual([]);
    expect(column((await offboard("mia", { rotate: true })).secrets, "path")).toEqual(["secret/data/note"]);
    expect(await currentVersion(world, "db")).toBe(2);
  });

  it("are due again when an undelete or a rollback brings their values back", async () => {
    await start();
    const names = ["deleted", "dismissed", "marked", "replaced"];
    const paths = names.map((name) => `secret/data/${name}`);
    for (const name of names) await world.put(name, { password: "old" });
    later();
    await read(await login("mia"), ...paths);
    await offboard("mia");
    await world.data("delete", "secret/data/deleted");
    for (const name of names.slice(1)) await world.put(name, { password: "new" });
    for (const name of ["dismissed", "marked"]) await world.write(`sys/expiring/mark/secret/data/${name}`);
    await world.write("sys/expiring/dismiss", { path: "secret/data/dismissed" });
    world.time.skip(2 * 86_400_000);
    await runLink(world);
    expect(await due()).toEqual(["secret/data/marked"]);
    await world.write("secret/undelete/deleted", { versions: [1] });
    for (const name of names.slice(1)) await world.put(name, { password: "old" });
    expect(await due()).toEqual(paths);
  });

  it("are never rotated through its webhook, nor through one without an owner", async () => {
    await start();
    const rotation = { period: "720h", key: "password", webhook_url };
    await world.put("old", { password: "old" });
    await world.write("secret/rotation/old", rotation);
    await storeWebhookInFormat1(world, "old");
    const mia = await login("mia");
    await world.write("secret/rotation/db", rotation, mia);
    later();
    await world.write("secret/rotate/db");
    await read(mia, "secret/data/old");
    const report = await offboard("mia", { rotate: true });
    expect(receiver.calls).toHaveLength(1);
    expect(column(report.secrets, "path", "state", "detail")).toEqual([
      "secret/data/db due its webhook is the client's: replace the webhook",
      "secret/data/old due the webhook secret/rotation/old has no owner: adopt or delete it",
    ]);
    expect(column(report.review, "kind", "name")).toContain("webhook secret/rotation/old");
  });

  it("include what its webhook has received, also after an earlier leaver had that webhook", async () => {
    await start();
    for (const name of ["mia", "bob"]) {
      await world.write("secret/rotation/db", { period: "720h", key: "password", webhook_url }, await login(name));
      later();
      await world.write("secret/rotate/db");
      later();
      expect(column((await offboard(name)).secrets, "path", "state")).toEqual(["secret/data/db due"]);
    }
  });
});
