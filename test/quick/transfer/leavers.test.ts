import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { MemoryServer, rule } from "./memory-server.ts";

let from: MemoryServer;
let to: MemoryServer;
const imported = (...flags: string[]) => to.report(["import", ...flags], { other: from });

beforeAll(async () => {
  [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  await from.write("sys/auth/userpass", { type: "userpass" });
});
afterAll(() => Promise.all([from.close(), to.close()]));

describe("an import after an offboarding", () => {
  it.each(["kept", "deleted", "replaced", "new"])("admits no leaver whose entity is %s at the source", async (name) => {
    const [user, body] = [`auth/userpass/users/${name}`, { password: "pw" }];
    const logIn = (server: MemoryServer) => server.logIn(`auth/userpass/login/${name}`, body);
    const entityAt = async (server: MemoryServer) => {
      const alias = { alias_name: name, alias_mount_accessor: await server.accessor("userpass") };
      return String((await server.write("identity/lookup/entity", alias))["id"]);
    };
    await from.write(user, body);
    if (name !== "new") await logIn(from);
    await imported();
    await to.write(`${user}/password`, body);
    await logIn(to);
    await to.write(`sys/offboard/${await entityAt(to)}`);
    if (name === "deleted" || name === "replaced") await from.remove(`identity/entity/id/${await entityAt(from)}`);
    if (name !== "deleted") await logIn(from);
    await imported("-replace", "-delete");
    await expect(logIn(to)).rejects.toThrow(/disabled|permission denied/);
  });

  it("does not enable a leaver when a restriction arrives late", async () => {
    await from.write("identity/entity/name/mia", { policies: ["fence"] });
    await imported();
    await to.write("sys/offboard/mia");
    await from.write("sys/policies/acl/fence", { policy: rule("secret/*", "deny") });
    await imported("-only=identity");
    await imported();
    expect(await to.read("identity/entity/name/mia")).toMatchObject({ disabled: true });
  });

  it("does not enable a leaver whom it had disabled itself", async () => {
    await from.write("sys/policies/acl/wall", { policy: rule("secret/*", "deny") });
    await from.write("identity/entity/name/max", { policies: ["wall"] });
    await imported("-only=identity");
    await to.write("sys/offboard/max");
    await imported();
    expect(await to.read("identity/entity/name/max")).toMatchObject({ disabled: true });
  });
});
