/** The scenarios in which the libraries load folders as settings, with the token of an application. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { run as command } from "@strongroom/cli/testing";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { present, utf8 } from "@strongroom/runtime";
import { expect, it } from "vitest";
import { run } from "../../../long/install/command.ts";
import { blocksOf } from "../../docs/guide.ts";
import { commandAt } from "../../three-nodes.ts";
import type { Client, Library, SettingsOptions } from "./library.ts";
import { SETTINGS_CASES, type Writes } from "./settings-cases.ts";
import { codeOf, upTo } from "./steps.ts";
import { GO_LIBRARY, go, PYTHON_LIBRARY, python, ROOT } from "./toolchains.ts";
import { together, type World } from "./world.ts";

const PYTHONPATH = join(PYTHON_LIBRARY, "src");

/** A folder that is shared with an application, whose token can do nothing else. */
class Shared {
  static #count = 0;
  readonly #world: World;
  readonly name: string;
  readonly path: string;
  readonly token: string;

  private constructor(world: World, name: string, token: string) {
    this.#world = world;
    this.name = name;
    this.path = `secret/${name}`;
    this.token = token;
  }

  static async create(world: World, secrets: Writes, name = `shared-${++Shared.#count}`): Promise<Shared> {
    const line = `kv share -app=token -field=token secret/${name} ${name} viewer`;
    const shared = new Shared(world, name, await commandAt(world.cluster, 0, line));
    await shared.write(Object.fromEntries(Object.entries(secrets).map(([path, data]) => [path, data ?? { gone: "" }])));
    await shared.write(Object.fromEntries(Object.entries(secrets).filter(([, data]) => data === null)));
    return shared;
  }

  async write(secrets: Writes): Promise<void> {
    const kv = this.#world.root.kv("secret");
    const all = Object.entries(secrets).map(([path, data]) => ({ path: `${this.name}/${path}`, data }));
    await kv.putMany(
      all.flatMap(({ path, data }) =>
        data === null ? [] : { path, data: typeof data === "string" ? utf8(data) : data },
      ),
    );
    for (const { path, data } of all) if (data === null) await kv.delete(path);
  }

  connect(library: Library): Promise<Client> {
    return this.#world.connect(library, { env: { VAULT_TOKEN: this.token }, consumer: `${this.name}-${library.name}` });
  }

  /** Returns a client of each library, with these folders loaded. */
  load(folders: readonly string[], options?: SettingsOptions) {
    return this.#world.each(async (library) => {
      const client = await this.connect(library);
      await client.load({ paths: folders.map((folder) => `${this.name}/${folder}`), options });
      return { name: library.name, library, client };
    });
  }

  /** Returns the result of `strongroom run`, and the environment of its program. */
  async run(folders: readonly string[], { prefix = "", upper = false, override = false }: SettingsOptions = {}) {
    const file = this.#world.file("");
    const flags = [`-prefix=${prefix}`, `-upper=${upper}`, `-override=${override}`];
    const line = [
      "run",
      ...flags,
      ...folders.map((folder) => `${this.path}/${folder}`),
      "--",
      "/bin/cp",
      "/proc/self/environ",
      file,
    ];
    const { err } = await command(line, { environment: { ...this.#world.direct([0]), VAULT_TOKEN: this.token } });
    const entries = readFileSync(file, "utf8").split("\0").slice(0, -1);
    const pairs = entries.map(
      (entry) => [entry.slice(0, entry.indexOf("=")), entry.slice(entry.indexOf("=") + 1)] as const,
    );
    return { err, variables: new Map(pairs.filter(([name]) => !/^(?:VAULT_|HOME$)/.test(name))) };
  }
}

const mapOf = (values: Readonly<Record<string, string>>) => new Map(Object.entries(values));

async function stateOf(client: Client) {
  const { values, kept } = await client.settings();
  return { values: mapOf(values), kept };
}

export function settingsScenarios(world: World): void {
  ruleScenarios(world);
  followingScenarios(world);
  programScenarios(world);
}

function ruleScenarios(world: World): void {
  it.each(SETTINGS_CASES.map((each) => [each.title, each] as const))("%s", async (_title, example) => {
    const { folders = ["a/"], options } = example;
    const shared = await Shared.create(world, example.secrets);
    const placed = (text: string): string => text.replaceAll("@", shared.path);
    const started = await shared.run(folders, options);
    if ("refusal" in example) {
      const message = expect.stringContaining(placed(example.refusal));
      expect(started).toEqual({ err: message, variables: new Map() });
      const paths = folders.map((folder) => `${shared.name}/${folder}`);
      await world.each(async (library) => {
        const loading = (await shared.connect(library)).load({ paths, options });
        await expect(loading).rejects.toMatchObject({ code: "folder_settings", message });
      });
      return;
    }
    expect(started.variables, started.err).toEqual(mapOf(example.values));
    const loaded = await shared.load(folders, options);
    await together(loaded, async ({ client }) =>
      expect(await stateOf(client)).toEqual({ values: mapOf(example.values), kept: [] }),
    );
    for (const { write, values, kept = [], logs = "" } of example.changes ?? []) {
      await shared.write(write);
      await together(loaded, async ({ library, client }) => {
        await expect.poll(() => library.log).toContain(placed(logs));
        await expect.poll(() => stateOf(client)).toEqual({ values: mapOf(values), kept });
      });
    }
    await together(loaded, async ({ library }) => {
      for (const { logs } of example.changes ?? [])
        if (logs) expect(library.log.split(placed(logs)), logs).toHaveLength(2);
    });
  });
}

function followingScenarios(world: World): void {
  it("come from one state, while each change also adds a secret", async () => {
    const stateNumber = (n: number): Writes => ({ "a/x": { X: n }, "b/y": { Y: n }, [`b/n${n}`]: { value: n } });
    const shared = await Shared.create(world, stateNumber(1));
    const loaded = await shared.load(["a", "b/"]);
    for (const n of upTo(40).slice(1)) await shared.write(stateNumber(n));
    await together(loaded, async ({ client }) => {
      await expect.poll(async () => (await client.settings()).seen.at(-1)?.["X"]).toBe("40");
      for (const values of (await client.settings()).seen) {
        const added = upTo(Number(values["X"])).map((n) => [`n${n}`, String(n)]);
        expect(values).toEqual({ X: values["X"], Y: values["X"], ...Object.fromEntries(added) });
      }
    });
  });

  it("tell consumers what they keep and what they lack, whatever else their client reads", async () => {
    const shared = await Shared.create(world, { "a/db": { USER: "1", PW: "hunter2" } });
    const loaded = await shared.load(["a/"]);
    const expectConsumers = (name: string, fields: object) =>
      expect
        .poll(async () => (await world.root.logical.read(`sys/consumers/${shared.path}/a/${name}`))?.data["consumers"])
        .toMatchObject(loaded.map(() => fields));
    await expectConsumers("db", { state: "current" });
    await shared.write({ "a/db": { USER: "2" } });
    await expectConsumers("db", { state: "outdated", gap: "keeps" });
    await together(loaded, ({ client }) => client.get({ path: `${shared.name}/a/db` }));
    await shared.write({ "a/other": { N: "1" } });
    // The reports of a client keep their order.
    await expectConsumers("other", { state: "current" });
    await expectConsumers("db", { state: "outdated", gap: "keeps" });
    await shared.write({ "a/clash": { N: "2" } });
    await expectConsumers("clash", { state: "outdated", gap: "lacks" });
    await together(loaded, async ({ client, library }) => {
      expect((await client.settings()).printed).toContain("[redacted]");
      expect((await client.settings()).printed + library.log).not.toContain("hunter2");
      await client.unload();
    });
    await expectConsumers("other", { state: "stopped" });
    await expect.poll(() => world.consumersOf(`${shared.path}/a/clash`)).toEqual([]);
  });

  it("keep a value that expires, which causes no event", async () => {
    const shared = await Shared.create(world, { "a/x": { K: "1" } });
    const loaded = await shared.load(["a/"]);
    await world.write(`secret/metadata/${shared.name}/a/x`, { delete_version_after: "3s" });
    await shared.write({ "a/x": { K: "2" } });
    await together(loaded, ({ client }) => expect.poll(() => client.settings()).toMatchObject({ kept: ["K"] }));
  });

  it("fail for a folder that is denied, and keep their values when the token ends", async () => {
    const shared = await Shared.create(world, { "a/x": { K: "1" } });
    const loaded = await shared.load(["a/"]);
    await world.each(async (library) => {
      const client = await shared.connect(library);
      expect(await codeOf(client.load({ paths: [`${shared.name}/a/`, "app/"] }))).toBe("permission_denied");
      expect(await codeOf(client.load({ paths: [] }))).toBe("client_options");
    });
    const known = new Map(loaded.map(({ library }) => [library, library.log.length]));
    await world.write("auth/token/revoke", { token: shared.token });
    await together(loaded, async ({ library, client }) => {
      await expect.poll(() => library.log.slice(known.get(library))).toMatch(/permission denied/);
      expect(await client.settings()).toMatchObject({ values: { K: "1" }, kept: [] });
    });
  });
}

function programScenarios(world: World): void {
  it("continue in a forked process of Python, with what they have kept", async () => {
    const args = [join(import.meta.dirname, "settings_fork.py"), "app/forked"];
    const printed = await run(await python(), args, { env: { ...world.variables(), PYTHONPATH } });
    expect(JSON.parse(printed)).toEqual([{ OLD: "1", NEW: "2" }, { OLD: "1", NEW: "3" }, ["OLD"]]);
  });

  it("work as the guides show", { timeout: SERVICE_START_MS }, async () => {
    const secrets = { "common/env": { DB_USER: "test", LOG: "info" }, "prod/db": { DB_USER: "shop" } };
    const { token } = await Shared.create(world, secrets, "shop");
    const env = { ...world.variables(), VAULT_TOKEN: token, PYTHONPATH };
    const example = (page: string, language: string): string =>
      present(blocksOf(page, { heading: "Settings", language })[0], `${page} has an example`);
    const main = join(world.folder, "main.go");
    writeFileSync(main, example("clients/go.md", "go"));
    const node = ["--conditions=source", "--input-type=module", "-e", example("clients/client.md", "ts")];
    expect(await run(process.execPath, node, { cwd: ROOT, env })).toBe("shop info [redacted]\n");
    expect(await go(["run", main], { cwd: GO_LIBRARY, env })).toBe("shop info [redacted]\n");
    expect(await run(await python(), ["-c", example("clients/python.md", "python")], { env })).toBe(
      "shop info Data([redacted])\n",
    );
  });
}
