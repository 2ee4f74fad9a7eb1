import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { Site } from "./site.ts";

/** Ann reads a secret at 00:01, and is denied another at 00:02. Root writes the first at 00:00 and 00:03. */
async function open() {
  const site = await Site.open();
  const ann = await site.token("ann", { "secret/data/app": "read" });
  const steps = [
    () => site.put("app", { n: 1 }),
    () => site.read("secret/data/app", { token: ann }),
    () => site.read("secret/data/other", { token: ann }).catch(() => undefined),
    () => site.put("app", { n: 2 }),
  ];
  for (const step of steps) {
    await step();
    site.time.jumpWall(60_000);
  }
  const save = () => {
    mkdirSync(join(site.folder, "audit"));
    for (const [name, bytes] of site.node.auditDisk.files) site.file(`audit/${name}`, bytes);
  };
  return { site, ann, save };
}

const search = (...lines: string[]) => lines.map((line) => `audit search ${line}`);

describe("audit search", () => {
  it("lists the requests that match each filter", async () => {
    const { site } = await open();
    const lines = search(
      "-path=secret/",
      "-client=token-ann -errors -format=csv",
      "-path=secret/ -operation=create,update -source=127.0.0.0/8 -since=2030-01-01T00:01Z",
      "-path=secret/ -until=2030-01-01T00:02:30Z -limit=1",
      "-path=secret/app -source=10.0.0.1",
      "-path=secret/data/none -format=json",
    );
    expect(await site.session(...lines)).toMatchInlineSnapshot(`
      "$ audit search -path=secret/
      Time | Client | Token | Parent | Role | Person | Address | Operation | Path | Result
      2030-01-01T00:00:00.000Z | root | <id> | - | - | - | 127.0.0.1 | create | secret/app | ok
      2030-01-01T00:01:00.000Z | token-ann | <id> | <id> | - | - | 127.0.0.1 | read | secret/app | ok, version 1
      2030-01-01T00:02:00.000Z | token-ann | <id> | <id> | - | - | 127.0.0.1 | read | secret/other | denied
      2030-01-01T00:03:00.000Z | root | <id> | - | - | - | 127.0.0.1 | update | secret/app | ok
      $ audit search -client=token-ann -errors -format=csv
      "time","client","entity_id","address","operation","path","via","version","result","error","request_id","node","token","parent","role","person","person_id","created","recorded_path","maker","approved_by","reason","emergency"
      "2030-01-01T00:02:00.000Z","token-ann","","127.0.0.1","read","secret/data/other","","","denied","permission denied","<id>","","<id>","<id>","","root","","","","","","",""
      $ audit search -path=secret/ -operation=create,update -source=127.0.0.0/8 -since=2030-01-01T00:01Z
      Time | Client | Token | Parent | Role | Person | Address | Operation | Path | Result
      2030-01-01T00:03:00.000Z | root | <id> | - | - | - | 127.0.0.1 | update | secret/app | ok
      $ audit search -path=secret/ -until=2030-01-01T00:02:30Z -limit=1
      ! More requests match than -limit=1 shows.
      Time | Client | Token | Parent | Role | Person | Address | Operation | Path | Result
      2030-01-01T00:00:00.000Z | root | <id> | - | - | - | 127.0.0.1 | create | secret/app | ok
      $ audit search -path=secret/app -source=10.0.0.1
      ! No request matches. Searched: secret/app and all below it.
      $ audit search -path=secret/data/none -format=json
      ! No request matches. Searched: secret/data/none and all below it.
      {"requests":[],"more":false,"complete":true,"gaps":[],"verdict":{"answer":"yes"}}"
    `);
  });

  it("finds the same in files as at the server, also by the ID of a request", async () => {
    const { site, save } = await open();
    const found = (words: string) =>
      site.json<{ requests: Record<string, string>[] }>(`audit search -format=json ${words}`);
    const idsOf = async (words: string) => (await found(words)).requests.map(({ request_id: id }) => id);
    save();
    const ids = await idsOf("-path=secret/");
    expect(ids).toHaveLength(4);
    expect(await idsOf("-path=secret/ ~/audit")).toEqual(ids);
    expect(await idsOf(`-request-id=${ids[2]}`)).toEqual([ids[2]]);
    expect(await idsOf("-client=token-ann ~/audit")).toEqual(ids.slice(1, 3));
    expect(await found("-path=secret/ -limit=3 ~/audit")).toMatchObject({ requests: { length: 3 }, more: true });
  });

  it("finds a secret by its name and by its path in the API, also in files", async () => {
    const { site, save } = await open();
    for (const name of ["shop/db", "shop/data/db"]) await site.put(name, { n: 1 });
    await site.write("secret/destroy/app", { versions: [1] });
    save();
    const counts = { app: 4, "shop/db": 1, "shop/data/db": 1, "shop/data/": 1, "shop/": 2, "sh*": 2 };
    for (const [name, count] of Object.entries(counts)) {
      for (const words of [name, `data/${name}`, `${name} ~/audit`, `data/${name} ~/audit`]) {
        const { requests } = await site.json<{ requests: unknown[] }>(
          `audit search -format=json -path=secret/${words}`,
        );
        expect(requests, words).toHaveLength(count);
      }
    }
  });

  it("says that only a server finds the readers of followers", async () => {
    const { site, save } = await open();
    await site.write("secret/references/copy", { keys: { n: "secret/app#n" } });
    save();
    const { code, err } = await site.run("audit search -path=secret/data/app ~/audit");
    expect([code, err]).toEqual([
      3,
      "WARNING! The result is incomplete: other secrets follow a secret at this path, and only a server finds their readers.\n",
    ]);
  });

  it("tells an unknown client from one without requests, and refuses bad flags", async () => {
    const { site, save } = await open();
    save();
    const lines = search(
      "-client=nobody",
      "-client=nobody ~/audit",
      "-client=token-ann -operation=delete ~/audit",
      "~/missing",
      "-limit=0",
      "-format=yaml",
    );
    expect(await site.session(...lines)).toMatchInlineSnapshot(`
      "$ audit search -client=nobody
      ! The client "nobody" is unknown: no entity, login, role, token or searched record has this name.
      exit 2
      $ audit search -client=nobody ~/audit
      ! The client "nobody" is unknown: no record has this name. Only a server knows the names of entities and the HMACs of accessors.
      exit 1
      $ audit search -client=token-ann -operation=delete ~/audit
      ! No request matches. Searched: all paths, operation delete, client token-ann.
      $ audit search ~/missing
      ! Cannot search the files: ENOENT: no such file or directory, stat '~/missing'.
      exit 1
      $ audit search -limit=0
      ! The flag -limit takes a number of at least 1.
      exit 1
      $ audit search -format=yaml
      ! A search cannot be printed as yaml: use table, json or csv.
      exit 1"
    `);
  });
});

describe("audit tail", () => {
  it.each([
    ["secret/app", "secret/destroy/app"],
    ["secret/app&cluster=true", "secret/destroy/app"],
    ["secret/app&operations=read", "secret/data/app"],
    ["secret/data/app", "secret/data/app"],
  ])("of the API, which the console follows, ends for %s with %s", async (query, path) => {
    const { site } = await open();
    await site.read("secret/metadata/app");
    for (const name of ["app", "other"]) await site.write(`secret/destroy/${name}`, { versions: [1] });
    const stream = await site.stream(`sys/audit-tail?last=1&path=${query}`);
    expect(await stream.take(1)).toMatchObject([{ record: { request: { path } } }]);
  });

  it.each(["secret/app", "secret/data/app -cluster"])(
    "shows the destroys of %s, and older records in a busy mount",
    async (words) => {
      const { site } = await open();
      // A member yields to other requests during a long search, through a timer.
      const turns = setInterval(() => site.time.advance(0), 5);
      onTestFinished(() => clearInterval(turns));
      const tail = async () => (await site.session(`audit tail -lines=3 -path=${words}`)).match(/(?<=root {2}).*/g);
      const [write, destroy] = ["update  secret/app", "update  secret/app (destroy)"];
      for (const name of ["app", "other"]) await site.write(`secret/destroy/${name}`, { versions: [1] });
      expect(await tail()).toEqual([write, destroy, destroy]);
      expect((await site.run("audit tail -format=json -path=secret/data/app")).out).not.toContain("destroy/");
      await site.put("busy", { n: 1 });
      for (let i = 0; i < 500; i++) await site.get("busy");
      await site.write("secret/destroy/app", { versions: [2] });
      expect(await tail()).toEqual([destroy, destroy, destroy]);
    },
  );

  it("prints the newest records that match, and continues after one of them", async () => {
    const { site } = await open();
    const lines = [
      "audit tail -path=secret/ -lines=2",
      "audit tail -cluster -path=secret/ -type=response -operation=read",
      "audit tail -client=token-ann -errors -type=response",
    ];
    expect((await site.session(...lines)).replace(/>:\d+/g, ">:N")).toMatchInlineSnapshot(`
      "$ audit tail -path=secret/ -lines=2
      <stream>:N  2030-01-01T00:03:00.000Z  request | 127.0.0.1  root  update  secret/app
      <stream>:N  2030-01-01T00:03:00.000Z  response  127.0.0.1  root  update  secret/app
      $ audit tail -cluster -path=secret/ -type=response -operation=read
      node-1  <stream>:N  2030-01-01T00:01:00.000Z  response  127.0.0.1  token-ann  read  secret/app
      node-1  <stream>:N  2030-01-01T00:02:00.000Z  response  127.0.0.1  token-ann  read  secret/other  error: permission denied
      $ audit tail -client=token-ann -errors -type=response
      <stream>:N  2030-01-01T00:02:00.000Z  response  127.0.0.1  token-ann  read  secret/other  error: permission denied"
    `);
    const written = site.node.auditDisk.lines().filter((line) => line.includes('"path":"secret/data/'));
    const { stream, seq } = JSON.parse(written[5] ?? "");
    const rest = await site.run(`audit tail -format=json -path=secret/ -after=${stream}:${seq}`);
    expect([rest.code, rest.err, rest.out.trimEnd().split("\n")]).toEqual([
      0,
      "",
      written.slice(6).map((line) => line.trimEnd()),
    ]);
  });
});

describe("audit list", () => {
  it("shows the devices, and on request their options", async () => {
    const site = await Site.open();
    const shown = await site.session(
      "audit list",
      "audit enable -description=main file file_path=stdout",
      "audit list",
      "audit list -detailed",
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ audit list
      No audit devices are enabled.
      $ audit enable -description=main file file_path=stdout
      Success! Enabled the file audit device at: file/
      $ audit list
      Path | Type | Description
      file/ | file | main
      $ audit list -detailed
      Path | Type | Description | Options
      file/ | file | main | map[file_path:stdout]"
    `);
  });
});
