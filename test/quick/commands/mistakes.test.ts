/** A new user makes the usual mistakes, and does what each message says. */
import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

/** The mistake, the advice in its message, the next line with `$1` from that advice, and what that line then prints. */
type Mistake = readonly [
  line: string,
  advice: RegExp,
  next: string,
  result: string,
  user?: "nobody" | "expired" | "ann",
];

const COMMAND = /with: strongroom (.*)/;
const MEANT = /Did you mean "?([^"?]*)/;
const MISTAKES: readonly Mistake[] = [
  ["get secret/shop/db", MEANT, "$1 secret/shop/db", "hunter2"],
  ["init", MEANT, "$1 -help", "-key-shares"],
  ["secret list", MEANT, "$1 list", "secret/"],
  ["frobnicate", /commands: strongroom (.*)/, "$1", "kv undelete"],
  ["kv get", /details: strongroom (.*)/, "$1", "kv get secret/app"],
  ["kv get -feild=password secret/shop/db", MEANT, "kv get $1=password secret/shop/db", "hunter2"],
  ["kv get -field=pass secret/shop/db", /It has: (\w+)/, "kv get -field=$1 secret/shop/db", "hunter2"],
  ["kv get shop/db", COMMAND, "$1", "secret/"],
  ["kv get secret/data/shop/db", MEANT, "kv get $1", "hunter2"],
  ["kv get secret/shop", /values with: strongroom (.*)/, "$1", "password=hunter2"],
  ["kv list secret/metadata/shop", MEANT, "kv list $1", "db"],
  ["kv delete secret/shop", COMMAND, "$1", "db"],
  ["kv patch secret/new a=1", COMMAND, "$1", "secret/new"],
  ["kv put secret/data/new a=2", MEANT, "kv put -field=version $1 a=2", "2"],
  [
    "kv destroy -versions=1 secret/metadata/new",
    MEANT,
    "kv destroy -versions=1 $1",
    "Destroyed version 1 of secret/new",
  ],
  ["kv destroy secret/new", /such as (\S+)\./, "kv destroy $1 secret/new", "Destroyed version 2 of"],
  ["kv put secret/app @~/app.txt", /name in (\S+)\./, "kv put secret/app @~/app$1", "secret/app"],
  ["import ~/.env", COMMAND, "$1", "secret/NAME"],
  ["run secret/shop -- true", /folder, write (\S+)/, "run $1 -- true", "", "ann"],
  ["run secret/data/shop/db -- true", MEANT, "run $1 -- true", ""],
  ...[
    "kv get secret/shop/db",
    "run secret/shop/ -- true",
    "run -on-change=restart secret/shop/db -- true",
    "render ~/app.tpl",
  ].map((line): Mistake => [line, /expired.*\n.*password: strongroom (.*)NAME/, "$1ann -no-store", "token", "expired"]),
  ["kv get secret/shop/db", /not logged in.*\n.*password: strongroom (.*)NAME/, "$1ann", "Success", "nobody"],
];

async function open(): Promise<Site> {
  const site = await Site.open();
  await site.put("shop/db", { password: "hunter2" });
  for (const name of ["ann", "bob"]) await site.person(name);
  await site.run("kv share secret/shop ann editor");
  return site;
}

describe("the advice of a message", () => {
  it("leads from each common mistake to success", async () => {
    const site = await open();
    for (const name of ["app.txt", "app.yaml"]) site.file(name, "port: 80\n");
    site.file("app.tpl", '{{ secret "secret/shop/db" }}');
    site.file(".env", "PORT=80\n");
    const tokens = { root: site.node.rootToken, nobody: "", expired: "hvs.gone", ann: site.tokenOf("ann") };
    for (const [line, advice, next, result, user = "root"] of MISTAKES) {
      const options = { token: tokens[user], typed: "pw", environment: { PATH: process.env["PATH"] ?? "" } };
      const { out, err } = await site.run({ ...options, line });
      expect(err, line).toMatch(advice);
      expect(out, line).not.toContain("Success");
      const followed = await site.run({ ...options, line: next.replace("$1", advice.exec(err)?.[1] ?? "") });
      expect(followed, `${line}: ${followed.err}`).toMatchObject({ code: 0, out: expect.stringContaining(result) });
    }
  });

  it("leads through an approval, and a write that can never run ends", async () => {
    const site = await open();
    await site.write("sys/shares/secret/shop/approver:person:bob", {});
    const as = (user: string, line = "") => site.run({ line, token: site.tokenOf(user) });
    const { err } = await as("ann", "kv patch secret/shop/db port=1");
    expect(err).toContain("needs 1 approval, like all changes of secret/shop/");
    expect(err).not.toMatch(/capability|API|data\//);
    const ask = (words: string) => as("ann", `kv ${words} ${/-approval-reason=TEXT/.exec(err)?.[0]}`);
    const approve = (held: { readonly err: string }) => as("bob", /use: strongroom (.*)/.exec(held.err)?.[1]);
    const [first, second] = [await ask("patch secret/shop/db port=1"), await ask("put -cas=1 secret/shop/db port=2")];
    expect((await approve(first)).out).toMatch(/Change secret\/shop\/db.*port +added/s);
    expect((await as("ann", COMMAND.exec(first.err)?.[1])).out).toMatch(/State +applied/);
    expect((await approve(second)).err).toContain("because the secret was changed after this request");
    expect((await as("ann", "approvals list -mine")).out).toMatch(/applied.*cannot run.*the secret was changed/s);
    expect(await site.get("shop/db")).toEqual({ password: "hunter2", port: "1" });

    const waiting = await as("ann", "kv patch -approval-reason=TEXT secret/shop/db port=3");
    await site.person("cat");
    await site.run("kv protect -emergency=now secret/shop cat");
    expect((await as("ann", COMMAND.exec(waiting.err)?.[1])).out).toMatch(/cannot run.*"cat".*make a new request/s);
  });
});

describe("a secret's name", () => {
  it("gives the same answer as its path in the API", async () => {
    const site = await open();
    await site.get("shop/db");
    for (const question of [
      "audit search -path=secret/%shop/db",
      "audit search -path=secret/%shop/",
      "audit search -path=secret/%sh*",
      "audit tail -lines=1000 -path=secret/%shop/db",
      "policy who-can read secret/%shop/db",
      "policy who-can update secret/%shop/",
      "policy explain secret/%shop/db",
    ]) {
      const long = await site.run(question.replace("%", "data/"));
      expect(long.out, question).toContain("shop/");
      expect(await site.run(question.replace("%", "")), question).toEqual(long);
    }
    const hidden = await site.run({ line: "policy explain secret/shop/db", token: site.tokenOf("bob") });
    expect(hidden.out).toContain("Denied: read secret/shop/db");
  });

  it("stands for all routes of the secret, and is what the answers print", async () => {
    const site = await open();
    await site.get("shop/db");
    await site.run("kv destroy -versions=1 secret/shop/db");
    const rows = async (words: string) =>
      (await site.session(`audit search -path=secret/${words}`)).match(/\w+ \| secret[^|]*(?= \|)/g);
    const [read, destroy] = ["read | secret/shop/db", "update | secret/shop/db (destroy)"];
    for (const name of ["shop/db", "data/shop/db", "shop/d*"])
      expect(await rows(name)).toEqual(["create | secret/shop/db", read, `${read} (metadata)`, destroy]);
    expect([await rows("shop/db -operation=read"), await rows("destroy/shop/db")]).toEqual([[read], [destroy]]);
    expect((await site.run("policy explain secret/data/shop/db")).out).toMatch(
      /read secret\/shop\/db\n\n.*"secret\/shop/,
    );
  });

  it("is printed for followers and due secrets, at no use of the token, while JSON keeps the path", async () => {
    const site = await open();
    await site.write("secret/references/copy", { keys: { password: "secret/shop/db#password" } });
    await site.get("copy");
    await site.run("kv rotation set -period=240h secret/shop/db");
    const token = (await site.run("token create -use-limit=9 -field=token")).out.trim();
    const answers = { expiring: "shop/db", "audit search -path=secret/shop/db -operation=read": "copy" };
    for (const [line, name] of Object.entries(answers)) {
      expect((await site.run(line)).out).toContain(` secret/${name}`);
      expect((await site.run(`${line} -format=json`)).out).toContain(`"secret/data/${name}"`);
    }
    expect((await site.run({ line: "expiring", token })).out).toContain(" secret/shop/db");
    expect(await site.write("auth/token/lookup", { token })).toMatchObject({ num_uses: 8 });
  });

  it("is in the answer of a delete without versions, which reads no value", async () => {
    const site = await open();
    await site.write("sys/mounts/old", { type: "kv" });
    await site.write("old/data/db", { n: "1" });
    const line = "kv delete old/data/db";
    expect((await site.run("kv delete old/data")).err).toContain("Nothing was changed: old/data is a folder");
    expect((await site.run(line)).out).toBe("Success! Deleted old/data/db\n");
    expect(await site.run(line)).toMatchObject({
      code: 0,
      out: "",
      err: expect.stringContaining("Nothing was changed"),
    });
    const counted = (await site.run("token create -use-limit=2 -field=token")).out.trim();
    for (const token of [counted, await site.token("blind", { "old/*": "delete" })])
      expect((await site.run({ line, token })).out).toBe("Success! Deleted old/data/db (if it existed)\n");
    const { out } = await site.run("audit tail -lines=100 -path=old/");
    expect(out).toContain("delete  old/data/db");
    expect(out).not.toContain(" read ");
  });

  it("is in the answer of a command that changes nothing", async () => {
    const site = await open();
    expect(
      await site.session(
        "kv metadata delete secret/data/shop/db",
        "kv undelete -versions=1 secret/shop/bd",
        "kv undelete -versions=1 secret/shop/db",
        "kv destroy -versions=1,7 secret/shop/db",
        "kv delete secret/shop/db",
        "kv metadata delete secret/shop/db",
      ),
    ).toMatchInlineSnapshot(`
      "$ kv metadata delete secret/data/shop/db
      ! WARNING! Did you mean secret/shop/db? This command takes data/ for a folder. If it is one, write -mount=secret data/shop/db
      ! Nothing was changed: there is no secret secret/data/shop/db.
      $ kv undelete -versions=1 secret/shop/bd
      ! Nothing was changed: there is no secret secret/shop/bd.
      $ kv undelete -versions=1 secret/shop/db
      ! Nothing was changed: version 1 of secret/shop/db is not deleted.
      $ kv destroy -versions=1,7 secret/shop/db
      ! Left unchanged: version 7 of secret/shop/db does not exist.
      Success! Destroyed version 1 of secret/shop/db
      $ kv delete secret/shop/db
      ! Nothing was changed: version 1 of secret/shop/db was destroyed earlier.
      $ kv metadata delete secret/shop/db
      ! WARNING! secret/shop/ is empty, but keeps its shares for later secrets: ann as editor. To end them: strongroom kv unshare secret/shop/ NAME
      ! The trash keeps it until 2030-01-08 00:00 UTC.
      ! To undo it: strongroom trash restore secret/metadata/shop/db -id=<id>
      Success! Deleted secret/shop/db with all its versions"
    `);
  });
});

it("calls people and applications by the names that a share has taken", async () => {
  const site = await open();
  await site.write("auth/userpass/users/eve", { password: "pw" });
  const shown = await site.session("kv share secret/shop eve viewer", "kv share secret/shop");
  expect(shown).toMatch(/Add eve as.*with eve as.*\neve \| person/s);
  await site.write("identity/entity", { name: "eve" });
  expect(await site.session("kv share secret/shop")).toContain("userpass-eve | person");
  const { out: token } = await site.run("kv share -app=token -field=token secret/shop web viewer");
  const secrets = [{ path: "secret/data/shop/db", version: 1 }];
  await site.write("sys/consumer-reports", { host: "a", instance: "1", secrets }, { token });
  expect(await site.session("consumers secret/shop/db")).toContain("a/1 | token-web | 1");
});

describe("a token with limited uses", () => {
  it.each(["delete", "destroy -versions=1", "metadata delete"])("spends none on the message of kv %s", async (verb) => {
    const site = await open();
    const token = (await site.run("token create -use-limit=2 -field=token")).out.trim();
    expect(await site.run({ line: `kv ${verb} secret/shop/db`, token })).toMatchObject({ code: 0 });
    expect((await site.run("kv get secret/shop/db")).out).not.toContain("hunter2");
  });
});

describe("a folder", () => {
  it("is an environment, in which no two secrets set one variable", async () => {
    const site = await open();
    for (const name of ["API_KEY", "GONE", "dev/DEEP"]) await site.put(`shop/${name}`, { value: "k" });
    await site.run("kv delete secret/shop/GONE");
    const lines = [
      "kv get -format=env secret/shop/",
      ["run", "secret/shop/", "--", "/bin/sh", "-c", 'test "$API_KEY$password$GONE$DEEP" = khunter2'],
    ];
    const both = () => Promise.all(lines.map((line) => site.run({ line, token: site.tokenOf("ann") })));
    expect(await both()).toMatchObject([{ out: "API_KEY=k\npassword=hunter2\n" }, { code: 0 }]);
    for (const [data, text] of [
      [{ password: "other" }, "secret/shop/LD_PRELOAD and secret/shop/db both set password"],
      [{ value: "/tmp/x.so" }, "has a key for LD_PRELOAD"],
    ] as const) {
      await site.put("shop/LD_PRELOAD", data);
      const refusal = { code: 1, err: expect.stringContaining(text) };
      expect(await both()).toMatchObject([refusal, refusal]);
    }
  });
});

it("reads a policy whose lines end in a bare CR", async () => {
  const site = await open();
  await site.run({ line: "policy write old -", input: '# Shop\rpath "secret/*" {\r  capabilities = ["read"]\r}\r' });
  const { token } = await site.createToken({ policies: ["old"] });
  expect((await site.run({ line: "kv get -field=password secret/shop/db", token })).out).toBe("hunter2");
});

it("accepts an option without effect, and leaves it out of the help", async () => {
  const site = await Site.open();
  expect((await site.run("secrets enable -seal-wrap -path=other kv")).code).toBe(0);
  const { out } = await site.run("secrets enable -help");
  expect([out.includes("-path"), out.includes("-seal-wrap")]).toEqual([true, false]);
});
