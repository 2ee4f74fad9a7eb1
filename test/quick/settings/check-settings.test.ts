import { CATALOGUE, routeOf } from "@strongroom/catalogue";
import { type ConditionReport, VERSION } from "@strongroom/runtime";
import type { SettingsReport } from "@strongroom/workflows/settings";
import { describe, expect, it, onTestFinished } from "vitest";
import { Site } from "../commands/site.ts";
import { cutOffNetwork } from "../routes/no-network.ts";
import { MOUNT_PATHS, RouteTable } from "../routes/route-table.ts";
import { type Body, changesBetween, openCases, SECRET, storeCases, wordsOf } from "./open-objects.ts";
import { startProvider } from "./provider.ts";

const KINDS = /^(?:settings|login)_open$/;

const openSite = (): Promise<Site> => Site.open(undefined, { version: VERSION });
const check = (site: Site, more = ""): Promise<SettingsReport> =>
  site.json<SettingsReport>(`operator check-settings -rate=0 -format=json${more}`);

async function runPrinted(site: Site, command: string): Promise<void> {
  const { code, err } = await site.run({ line: wordsOf(command), answer: "", typed: SECRET });
  expect(code, `${command}\n${err}`).toBe(0);
}

/** Returns the numbers of open and of accepted objects, and the first names. */
async function counted(site: Site, token?: string) {
  const { conditions, accepted = [] } = await site.read<ConditionReport>("sys/conditions", token ? { token } : {});
  const [open, taken] = [conditions, accepted].map((list) => list.filter(({ kind }) => KINDS.test(kind)));
  const sumOf = (list: typeof conditions = []) => list.reduce((sum, { count }) => sum + (count ?? 0), 0);
  return {
    open: sumOf(open),
    accepted: sumOf(taken),
    names: open?.[0]?.subjects.map(({ name }) => name),
  };
}

async function openKey(site: Site, path: string): Promise<void> {
  await site.fill({ [path]: {}, [`${path}/config`]: { allow_unused_context: true } });
}

async function siteWithTenant(): Promise<Site> {
  const site = await openSite();
  await site.fill({
    "sys/namespaces/team": {},
    "sys/mounts/transit": { type: "transit" },
    "team/sys/mounts/transit": { type: "transit" },
  });
  await openKey(site, "transit/keys/a");
  await openKey(site, "team/transit/keys/b");
  return site;
}

describe("operator check-settings", () => {
  it("names an open object of each rule, whose command mends it and changes nothing else", async () => {
    using provider = await startProvider();
    const cases = openCases(provider);
    const site = await openSite();
    await storeCases((path, body) => site.write(path, body), cases, { opens: true });
    const { open, unseen } = await check(site);
    const found = open.map(({ path, settings }) => [path, settings.map(({ name }) => name).join()]);
    expect(Object.fromEntries(found)).toEqual(Object.fromEntries(cases.map(({ path, rules }) => [path, rules])));
    expect([unseen, (await counted(site)).open]).toEqual([[], cases.length]);

    for (const { path, command } of open) {
      const before = await site.read<Body>(path);
      await runPrinted(site, command);
      const expected = cases.find((each) => each.path === path)?.changes;
      expect.soft(changesBetween(before, await site.read<Body>(path)), command).toStrictEqual(expected);
    }
    expect((await check(site)).verdict).toEqual({ answer: "yes" });
    expect((await counted(site)).open).toBe(0);
  });

  it("finds nothing in objects that were made without options", async () => {
    onTestFinished(cutOffNetwork());
    const table = await new RouteTable().start(MOUNT_PATHS);
    onTestFinished(() => table.close());
    const { conditions } = (await table.send("read", "sys/conditions")).data as ConditionReport;
    expect(conditions.filter(({ kind }) => KINDS.test(kind))).toEqual([]);
  });

  it("has a case for each rule of each route", () => {
    const cases = openCases({ ca: "", provider: "" });
    const untried = CATALOGUE.flatMap((backend) => {
      const { category, type } = backend;
      const mount = { system: type, secret: `open-${type}/`, auth: `auth/open-${type}/` }[category];
      const tried = cases.flatMap(({ path, rules, inVault }) =>
        path.startsWith(mount)
          ? [{ route: routeOf(backend, path.slice(mount.length)), rules: [...rules.split(","), inVault?.rule] }]
          : [],
      );
      return backend.routes.flatMap((route) =>
        (route.openSettings ?? [])
          .filter(({ name }) => !tried.some((each) => each.route === route && each.rules.includes(name)))
          .map(({ name }) => `${mount}${route.pattern} ${name}`),
      );
    });
    expect(untried).toEqual([]);
  });

  it("covers the namespaces below, and says what it could not see", async () => {
    const site = await siteWithTenant();
    const token = await site.token("narrow", { "transit/keys/*": "list", "sys/mounts": "read" });
    expect(await site.session("operator check-settings -rate=0")).toMatchInlineSnapshot(`
      "$ operator check-settings -rate=0
      A transit key ignores a context that it cannot bind, so one tenant's ciphertext opens with another's context.
        Requests with such a context are then refused, except for decryption. Their clients need a key with derived=true, or must omit the context.

          strongroom write team/transit/keys/b/config allow_unused_context=false
          strongroom write transit/keys/a/config allow_unused_context=false

      Open: 2 of 2 objects.
      exit 3"
    `);
    const { code, out } = await site.run({ line: "operator check-settings -rate=0", token });
    expect([code, out]).toEqual([3, expect.stringContaining('transit/keys/a was not read: the token lacks "read"')]);
    expect(out).toContain("sys/namespaces/ was not listed");
    expect(out).toContain("Unknown: ");
    await site.write("sys/namespaces/api-lock/lock/team");
    expect((await check(site)).unseen).toEqual([expect.stringMatching(/^team\/.*locked/)]);
    expect((await site.run({ line: "operator check-settings", token: "wrong" })).code).toBe(2);
  });

  it("gives no all-clear for a server of another release, whose rules it lacks", async () => {
    const { verdict } = await check(await Site.open());
    expect(verdict).toEqual({ answer: "unknown", reasons: [expect.stringContaining("The server runs 1.0.0")] });
  });

  it("repeats the flags that have chosen the server", async () => {
    const site = await siteWithTenant();
    const { open } = await check(site, ` -namespace=team -address=${site.address}`);
    expect(open.map(({ command }) => command)).toEqual([
      `strongroom write -address=${site.address} -namespace=team transit/keys/b/config allow_unused_context=false`,
    ]);
  });

  it("quotes any name, and asks for a text whose password the read hides", async () => {
    const site = await openSite();
    using provider = await startProvider();
    const webhook = { webhook_url: "http://127.0.0.1:1", webhook_ca_cert: provider.ca, allow_unused_ca: true };
    const names = ["it's $(a) b", "deep/é\\n", "spaced "];
    await site.write("sys/mounts/-kv", { type: "kv-v2" });
    for (const name of names) {
      await site.write(`-kv/data/${name}`, { data: { a: "b" } });
      await site.write(`-kv/rotation/${name}`, { ...webhook, key: "a", period: "24h" });
    }
    const { open } = await check(site);
    expect(open.map(({ path }) => path)).toEqual(names.toSorted().map((name) => `-kv/rotation/${name}`));
    for (const { command } of open) await runPrinted(site, command);
    await site.write("sys/mounts/db", { type: "database" });
    const connection = {
      plugin_name: "mysql-database-plugin",
      connection_url: "u:p@tcp(127.0.0.1:1)/?tls=skip-verify",
    };
    await site.write("db/config/a", { ...connection, verify_connection: false });
    expect((await check(site)).open.map(({ command }) => command)).toEqual([
      "strongroom write -ask=connection_url db/config/a verify_connection=false",
    ]);
  });
});

describe("the condition settings_open", () => {
  const accept = (site: Site, more = {}) =>
    site.write("sys/conditions/accept/settings_open", { reason: "known", ttl: "24h", ...more });

  it("shows a token only the objects that it may read", async () => {
    const site = await siteWithTenant();
    const token = await site.token("own", { "team/transit/keys/*": "read" });
    expect((await counted(site)).names).toEqual(["transit/keys/a", "team/transit/keys/b"]);
    expect((await counted(site, token)).names).toEqual(["team/transit/keys/b"]);
  });

  it("stays accepted while objects are mended, and opens for another one", async () => {
    const site = await siteWithTenant();
    await accept(site, { subject: "transit/keys/a" });
    expect(await counted(site)).toMatchObject({ open: 1, accepted: 1 });
    expect(await accept(site)).toMatchObject({ subjects: 2 });
    await site.write("transit/keys/a/config", { allow_unused_context: false });
    expect(await counted(site)).toMatchObject({ open: 0, accepted: 1 });
    await openKey(site, "transit/keys/c");
    expect(await counted(site)).toEqual({ open: 1, accepted: 1, names: ["transit/keys/c"] });
  });

  it("opens for an accepted object that gets another open setting", async () => {
    const site = await openSite();
    using provider = await startProvider();
    await site.fill({ "sys/auth/ldap": { type: "ldap" }, "auth/ldap/config": { insecure_tls: true } });
    await accept(site);
    await site.write("auth/ldap/config", { insecure_tls: false, certificate: provider.ca, allow_unused_ca: true });
    expect(await counted(site)).toMatchObject({ open: 1, accepted: 0 });
  });

  it("counts and accepts more objects than a request searches itself", async () => {
    const site = await siteWithTenant();
    for (let i = 0; i < 248; i++) await openKey(site, `transit/keys/k${i}`);
    expect(await counted(site)).toMatchObject({ open: 250 });
    await accept(site);
    await openKey(site, "transit/keys/late");
    await site.pass(301);
    await expect.poll(() => counted(site)).toEqual({ open: 1, accepted: 250, names: ["transit/keys/late"] });
  });
});
