import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { type Harness, type Routes, startHarness } from "../../testing/harness.ts";

const mount = (path: string, version = "2") => ({ path, type: "kv", options: { version } });
const ROUTES: Routes = {
  "GET /v1/sys/internal/ui/mounts": [
    200,
    { data: { secret: { "secret/": mount("secret/"), "old/": mount("old/", "1"), "sys/": { type: "system" } } } },
  ],
  ...Object.fromEntries(
    ["", "app", "team/", "large/", "none/", "none"].map((path) => [
      `GET /v1/sys/internal/ui/mounts/secret/${path}`,
      [200, { data: mount("secret/") }] as const,
    ]),
  ),
  "GET /v1/secret/metadata/": [200, { data: { keys: ["app", "closed/", "team", "team/"] } }],
  "GET /v1/secret/metadata/closed/": [403, { errors: ["permission denied"] }],
  "GET /v1/secret/metadata/team/": [200, { data: { keys: ["DB", "x/"] } }],
  "GET /v1/secret/metadata/team/x/": [200, { data: { keys: ["y"] } }],
  "GET /v1/old/": [200, { data: { keys: ["db"] } }],
};

let harness: Harness;
beforeAll(async () => {
  harness = await startHarness();
});
afterAll(() => harness.close());
beforeEach(() => {
  harness.routes = ROUTES;
  harness.seen.length = 0;
});
const run = (...args: string[]) => harness.run(["kv", ...args]);

describe("kv list", () => {
  it("lists subfolders, also as a tree", async () => {
    expect((await run("list", "-recursive", "-format=json", "secret/team/")).out).toBe('[\n  "DB",\n  "x/y"\n]\n');
    expect((await run("list", "-tree", "secret/team/")).out).toBe("├── DB\n└── x/\n    └── y\n");
    expect((await run("list", "-recursive", "secret/")).err).toContain("Code: 403");
  });
});

describe("kv search", () => {
  it("finds names in all KV engines, and names the folders that it could not list", async () => {
    const { code, out, err } = await run("search", "-format=json", "db");
    expect([code, JSON.parse(out)]).toEqual([0, ["old/db", "secret/team/DB"]]);
    expect(err).toBe("WARNING! This token may not list secret/closed/.\n");
  });

  it("takes wildcards and folders", async () => {
    expect((await run("search", "-format=raw", "t?AM*y", "secret/team/")).out).toBe("secret/team/x/y\n");
    expect((await run("search", "-format=raw", "[a-z]", "secret/team/")).out).toBe("");
  });
});

describe("kv diff", () => {
  const version = (number: number, data: unknown) => [200, { data: { data, metadata: { version: number } } }] as const;

  it("lists the keys that differ, without their values", async () => {
    harness.routes = {
      ...ROUTES,
      "GET /v1/secret/data/app": version(2, { a: "secret-1", b: { x: 1, y: 2 }, c: "same" }),
      "GET /v1/secret/data/none": version(1, { a: "secret-2", b: { y: 2, x: 1 }, d: 5 }),
    };
    const hidden = await run("diff", "secret/app", "secret/none");
    expect(hidden.out).toMatch(/^a +changed +\*+ +\*+\nc +removed +\*+\nd +added +\*+\n$/m);
    expect(hidden.out).not.toContain("secret-");
    const { out } = await run("diff", "-format=json", "secret/app", "secret/none");
    expect(JSON.parse(out)).toEqual({ added: ["d"], changed: ["a"], removed: ["c"] });
    expect((await run("diff", "-show-values", "secret/app", "secret/none")).out).toMatch(
      /^a +changed +secret-1 +secret-2$/m,
    );
    expect((await run("diff", "secret/app", "secret/app")).out).toBe("No differences.\n");
    await run("diff", "secret/app");
    await run("diff", "-versions=3,5", "secret/app");
    const asked = harness.seen.flatMap(({ url }) => /version=\d/.exec(url) ?? []);
    expect(asked.sort()).toEqual(["version=1", "version=3", "version=5"]);
    expect((await run("diff", "secret/none")).err).toContain("only one version");
    expect((await run("diff", "-versions=3", "secret/app")).code).toBe(1);
  });
});

describe("kv copy and kv move", () => {
  const done = (secrets: number, skipped = 0) => [200, { data: { secrets, versions: secrets, skipped } }] as const;
  const last = () => ({ url: harness.seen.at(-1)?.url, body: JSON.parse(harness.seen.at(-1)?.body ?? "") as unknown });

  it("sends one request, and takes a slash for a folder", async () => {
    harness.routes = { ...ROUTES, "PUT /v1/secret/copy/app": done(1), "PUT /v1/secret/move/team": done(2, 1) };
    expect((await run("copy", "secret/app", "new/folder/")).out).toBe("Success! 1 secret was copied.\n");
    expect(last()).toEqual({
      url: "/v1/secret/copy/app",
      body: { destination: "new/folder/app", recursive: false, skip_existing: false },
    });
    expect((await run("move", "-skip-existing", "secret/team/", "new")).out).toBe(
      "Success! 2 secrets were moved. 1 existed at the destination and was left out.\n",
    );
    expect(last()).toEqual({
      url: "/v1/secret/move/team",
      body: { destination: "new/", recursive: true, skip_existing: true },
    });
    expect((await run("copy", "secret/none", "new/none")).err).toBe("No secret found at secret/none\n");
  });

  it.each(["copy", "move"])("refuses to %s a folder into itself in steps", async (verb) => {
    for (const [source, destination] of [
      ["secret/team/", "secret/team/old/"],
      ["secret/team/", "secret/team/"],
      ["secret/", "secret"],
    ] as const) {
      expect(await run(verb, "-one-by-one", source, destination)).toMatchObject({
        code: 1,
        err: expect.stringContaining("inside the folder"),
      });
    }
  });

  it("waits for a rate limit that a refused batch has used up", { timeout: 60_000 }, async () => {
    const limited = [429, { errors: ["rate limit quota exceeded"] }] as const;
    let refusals = 3;
    harness.routes = {
      ...ROUTES,
      "GET /v1/secret/metadata/large/": [200, { data: { keys: ["a", "b"] } }],
      "PUT /v1/sys/batch-write": limited,
      get "PUT /v1/secret/copy/large/a"() {
        return refusals-- > 0 ? limited : done(1);
      },
      "PUT /v1/secret/copy/large/b": done(1),
    };
    expect((await run("copy", "-one-by-one", "secret/large/", "new/")).out).toContain("2 secrets were copied");
  });

  it("continues secret by secret where a folder is too large", async () => {
    harness.routes = {
      ...ROUTES,
      "GET /v1/secret/metadata/large/": [200, { data: { keys: ["a", "b"] } }],
      "PUT /v1/secret/copy/large": [413, { errors: ["too many"] }],
      "PUT /v1/secret/copy/large/a": done(0, 1),
      "PUT /v1/secret/copy/large/b": done(1),
    };
    expect(await run("copy", "secret/large/", "new/")).toMatchObject({
      code: 2,
      err: expect.stringContaining("give -one-by-one"),
    });
    const { out } = await run("copy", "-one-by-one", "-format=json", "secret/large/", "new/");
    expect(JSON.parse(out)).toEqual({ data: { secrets: 1, versions: 1, skipped: 1 } });
    expect(last().body).toEqual({ destination: "new/b", recursive: false, skip_existing: true });
    const results = [{ data: { secrets: 1 } }, { data: { secrets: 1 }, warnings: ["Shortened."] }];
    harness.routes = { ...harness.routes, "PUT /v1/sys/batch-write": [200, { data: { results } }] };
    const batched = await run("copy", "-one-by-one", "-format=json", "secret/large/", "new/");
    expect(JSON.parse(batched.out)).toMatchObject({ data: { secrets: 2 }, warnings: ["b: Shortened."] });
    expect(last().body).toMatchObject({ writes: { "secret/copy/large/b": { destination: "new/b" } } });
  });
});
