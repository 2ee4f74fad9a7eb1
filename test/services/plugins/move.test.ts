/** A complete move from a real Vault that runs an engine, a login and a database as plugins. The tests build on each other. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { eventually, until } from "@strongroom/runtime/testing";
import { beforeAll, describe, expect, it } from "vitest";
import { RaftPeer } from "../../support/raft-peer.ts";
import { DevServer } from "../dev-process.ts";
import { importComplete } from "../transfer/complete-move.ts";
import { installPlugins, readJournal } from "./programs.ts";

type Body = Readonly<Record<string, unknown>>;
type Lease = { readonly lease_id: string; readonly data: { readonly username: string } };

const PLUGINS = [
  ["secret", "shop", []],
  ["auth", "badge", ["-login"]],
  ["database", "files", []],
] as const;

describe("a complete move from a Vault with plugins", { timeout: SERVICE_START_MS }, () => {
  const home = realpathSync(mkdtempSync(join(tmpdir(), "strongroom-plugin-move-")));
  const [directory, users] = [join(home, "plugins"), join(home, "users")];
  const journal = join(home, "journal");
  let [vault, ours]: [RaftPeer, DevServer] = [] as never;
  let sha256: string;
  let held: Record<"lease" | "user", Lease> & Record<"token" | "ticket" | "usedTicket" | "backendUuid", string>;

  const events = () => readJournal(journal).map(({ event }) => event);
  const report = async (...flags: string[]) =>
    (JSON.parse((await importComplete(vault, ours, "-format=json", ...flags)).out) as { data: Body }).data;

  async function register(server: RaftPeer | DevServer, ...args: string[]): Promise<void> {
    for (const [type, name, own] of PLUGINS) {
      const entry = { command: "test-plugin", sha256, version: "v1.2.0", args: [...own, ...args] };
      await server.ask("POST", `sys/plugins/catalog/${type}/${name}`, entry);
    }
  }

  function cli(...args: string[]) {
    const shares = [...vault.shares];
    const environment = { VAULT_ADDR: ours.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root" };
    return run(args, { environment, typed: () => shares.shift() ?? "" });
  }

  beforeAll(async () => {
    sha256 = (await installPlugins(directory, "test-plugin"))["test-plugin"];
    mkdirSync(users);
    writeFileSync(join(users, "admin"), "first-password");
    writeFileSync(join(users, "app"), "unknown");
    [vault, ours] = await Promise.all([
      RaftPeer.start(home, "Vault 2.0.1", { config: { plugin_directory: directory } }),
      DevServer.start(home, undefined, { flags: [`-dev-plugin-dir=${directory}`] }),
    ]);
    return async () => {
      await Promise.all([ours.close(), vault.close()]);
      rmSync(home, { recursive: true, force: true });
    };
  }, 4 * SERVICE_START_MS);

  beforeAll(async () => {
    // Periodic work writes a row, which would outdate the snapshot.
    await register(vault, "-idle");
    const writes = {
      "sys/mounts/shop": { type: "shop", options: { region: "north" } },
      "shop/data/team/a": { value: "first" },
      "shop/data/gone": { value: "soon" },
      "shop/counter": {},
      "sys/auth/badge": { type: "badge" },
      "sys/policies/acl/reader": { policy: 'path "shop/*" { capabilities = ["read"] }' },
      "auth/badge/users/ann": { password: "her-password", policies: "reader", ttl: "1h" },
      "sys/mounts/db": { type: "database" },
      "db/config/main": {
        plugin_name: "files",
        directory: users,
        username: "admin",
        password: "first-password",
        allowed_roles: "*",
      },
      "db/rotate-root/main": {},
      "db/roles/web": { db_name: "main", default_ttl: "1h" },
      "db/static-roles/app": { db_name: "main", username: "app", rotation_period: "24h" },
    };
    for (const [path, body] of Object.entries(writes)) await vault.ask("POST", path, body);
    const login = await vault.send("POST", "auth/badge/login", { username: "ann", password: "her-password" }, "");
    const token = (login["auth"] as { client_token: string }).client_token;
    const ticket = async () => (await vault.ask<{ ticket: string }>("POST", "shop/tickets", {})).ticket;
    held = {
      token,
      lease: (await vault.send("GET", "shop/creds/web?ttl=1h", undefined, token)) as Lease,
      user: (await vault.send("GET", "db/creds/web")) as Lease,
      ticket: await ticket(),
      usedTicket: await ticket(),
      backendUuid: (await vault.ask<{ backend_uuid: string }>("GET", "shop/status")).backend_uuid,
    };
  }, SERVICE_START_MS);

  it("names each program in the plan, with the command that registers it", async () => {
    const { plugins, gaps } = await report("-plan");
    const needed = { version: "v1.2.0", sha256, registered: null };
    expect(plugins).toEqual([
      { type: "database", name: "files", used_by: ["db/config/main"], ...needed },
      { type: "secret", name: "shop", used_by: ["shop/"], ...needed },
      { type: "auth", name: "badge", used_by: ["auth/badge/"], ...needed },
    ]);
    expect((gaps as Body)["shop"]).toContain(
      `strongroom plugin register -sha256=${sha256} -version=v1.2.0 -command=test-plugin -args=-idle secret shop`,
    );
  });

  it("brings the mounts once the programs are registered, and runs none of them", async () => {
    await register(ours, `-journal=${journal}`, "-timer=1s");
    expect(await report()).toMatchObject({ gaps: {}, complete: true });
    for (const path of ["shop/counter", "auth/badge/status", "db/creds/web"])
      await expect(ours.ask("GET", path)).rejects.toThrow(/cut.over/);
    expect(events()).toEqual([]);
  });

  it("follows the source until the cut-over, which starts the plugins on their rows", async () => {
    await vault.ask("POST", "shop/data/team/a", { value: "second" });
    await vault.ask("DELETE", "shop/data/gone");
    await vault.ask("POST", `shop/tickets/${held.usedTicket}`, {});
    await vault.ask("POST", "sys/mounts/shop/tune", { options: { region: "south" } });
    const { code, out, err } = await cli("cut-over", vault.address);
    expect(code, out + err).toBe(0);
    await until(() => events().includes("tick"));

    await eventually(() => ours.ask("GET", "shop/status"));
    expect(await ours.ask("GET", "shop/status")).toMatchObject({
      backend_uuid: held.backendUuid,
      options: { region: "south" },
    });
    expect(await ours.ask("GET", "shop/data/team/a", undefined, held.token)).toEqual({ value: "second", version: 2 });
    expect(await ours.ask("LIST", "shop/data")).toEqual({ keys: ["team/"] });
    expect(await ours.ask("POST", "shop/counter", {})).toEqual({ count: 2 });
    expect(await ours.ask("POST", `shop/tickets/${held.ticket}`, {})).toEqual({ used: true });
    await expect(ours.ask("POST", `shop/tickets/${held.usedTicket}`, {})).rejects.toThrow("unknown or used");
  });

  it("logs in, and renews and revokes the moved token and its lease through the plugins", async () => {
    const { token, lease } = held;
    await eventually(() => ours.ask("POST", "auth/badge/login", { username: "ann", password: "her-password" }, ""));
    await ours.ask("POST", "auth/token/renew-self", {}, token);
    await ours.ask("POST", "sys/leases/renew", { lease_id: lease.lease_id });
    expect(events()).toEqual(expect.arrayContaining(["renew-login ann", `renew ${lease.data.username}`]));
    await ours.ask("POST", "auth/token/revoke-self", {}, token);
    await until(() => events().includes(`revoke ${lease.data.username}`));
  });

  it("uses the rotated root password of the database, and drops the moved user", async () => {
    const passwordOf = (user: string) => readFileSync(join(users, user), "utf8");
    const { username, password } = await ours.ask<Record<"username" | "password", string>>("GET", "db/creds/web");
    expect(passwordOf(username)).toBe(password);
    expect(await ours.ask("GET", "db/static-creds/app")).toMatchObject({ password: passwordOf("app") });
    await ours.ask("POST", "sys/leases/revoke", { lease_id: held.user.lease_id });
    await until(() => !existsSync(join(users, held.user.data.username)));
  });
});
