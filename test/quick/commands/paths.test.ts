import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { COMMANDS, flagUse, positionalUses } from "@strongroom/cli/testing";
import { openCluster } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

const SECRETS = ["pay/prod/db", "pay/production/db", "pay/dev/db", "shop/prod/db", "prod/db"];
/** Each spelling, with the secrets that it stands for. */
const SPELLINGS: readonly (readonly [string, readonly string[]])[] = [
  ["secret/pay/prod", ["pay/prod/db"]],
  [" /secret/pay/prod/ ", ["pay/prod/db"]],
  ["secret/pay/prod/*", ["pay/prod/db"]],
  ["secret/pay/prod*", ["pay/prod/db", "pay/production/db"]],
  ["secret/+/prod", ["pay/prod/db", "shop/prod/db"]],
  ["secret/+/prod/", ["pay/prod/db", "shop/prod/db"]],
  ["secret/+/prod/*", ["pay/prod/db", "shop/prod/db"]],
];
/** The arguments and flags that a usage calls a path or a folder, and that are files, or have a path only as a part. */
const OTHERS = [
  "debug -output",
  "kubernetes check",
  "leaks install-hook",
  "leaks scan",
  "operator raft snapshot drill",
  "operator raft snapshot list",
  "operator raft snapshot restore",
  "run",
];

const REFUSING = ["name", "folder"];

interface Found {
  readonly requests: readonly Record<string, string>[];
}

const tokenName = (secret: string): string => secret.replaceAll("/", "-");
const secretsIn = (text: string): string[] =>
  SECRETS.filter((name) => new RegExp(`secret/(?:(?:meta)?data/)?${name}|token-${tokenName(name)}`).test(text));

/** Each secret has a token of its own, which has read it. */
async function open(): Promise<Site> {
  const site = await Site.open();
  for (const name of SECRETS) {
    await site.put(name, { password: `Zq8-${tokenName(name)}-7fK2xw91` });
    const token = await site.token(tokenName(name), { [`secret/data/${name}`]: "read" });
    await site.read(`secret/data/${name}`, { token });
  }
  return site;
}

describe("a path", () => {
  it.each<[string, (path: string) => string[]]>([
    ["audit search", (path) => ["-operation=read", `-path=${path}`]],
    ["audit search", (path) => [`-path=${path}`]],
    ["audit tail", (path) => ["-lines=1000", `-path=${path}`]],
    ["policy who-can", (path) => ["read", path]],
    ["kv search", (path) => ["db", path]],
    ["kv search", (path) => (path.includes("+") ? [path] : ["*", path])],
    ["leaks scan", (path) => [`-match=${path}`, "~/leak.txt"]],
    ["trash list", (path) => [path]],
  ])("stands for the same secrets in %s", async (command, words) => {
    const site = await open();
    site.file("leak.txt", SECRETS.map((name) => `Zq8-${tokenName(name)}-7fK2xw91\n`).join(""));
    if (command === "trash list") for (const name of SECRETS) await site.run(`kv metadata delete secret/${name}`);
    for (const [path, secrets] of SPELLINGS) {
      const { out } = await site.run({ line: [...command.split(" "), ...words(path)] });
      expect([path, secretsIn(out)]).toEqual([path, secrets]);
    }
  });

  it("selects the changes that kv watch prints", async () => {
    const site = await open();
    let changed: Promise<void> | undefined;
    const onError = (): void => {
      changed ??= site.put("prod/db").then(() => site.put("shop/prod/db"));
    };
    const { out } = await site.run({ line: "kv watch -count=1 secret/+/prod", onError });
    await changed;
    expect(secretsIn(out)).toEqual(["shop/prod/db"]);
  });

  it("may have + for the mount", async () => {
    const site = await open();
    for (const line of ["audit search -operation=read -path=+/pay/prod", "policy who-can read +/pay/prod"])
      expect((await site.run(line)).out.match(/secret\/\S+\/db/g)?.at(-1)).toMatch("pay/prod/db");
  });

  it("finds a folder without its slash in files too", async () => {
    const site = await open();
    mkdirSync(join(site.folder, "audit"));
    for (const [name, bytes] of site.node.auditDisk.files) site.file(`audit/${name}`, bytes);
    for (const [path, secrets] of SPELLINGS) {
      const { out } = await site.run({ line: ["audit", "search", "-operation=read", `-path=${path}`, "~/audit"] });
      // Only a server knows that data/ is no folder.
      expect([path, secretsIn(out)]).toEqual([path, path.includes("+") ? [...secrets, "prod/db"] : secrets]);
    }
  });

  it.each(["secret/pay/live", "secret/+/live/*"])("follows moves and references as %s", async (path) => {
    const site = await open();
    site.time.jumpWall(60_000);
    await site.run("kv move secret/pay/prod/ secret/pay/live/");
    await site.run("kv reference set secret/follower password=secret/pay/live/db#password");
    await site.read("secret/data/follower", { token: await site.token("other", { "secret/data/follower": "read" }) });
    const { requests } = await site.json<Found>(`audit search -format=json -operation=read -path=${path}`);
    expect(requests.map(({ client }) => client)).toEqual(expect.arrayContaining(["token-pay-prod-db", "token-other"]));
  });

  it("lists a holder once, also if the pattern may be a secret or a folder", async () => {
    const site = await open();
    await site.token("all", { "secret/data/*": "read" });
    const { out } = await site.run("policy who-can read secret/+/prod");
    expect(out.split("\n").filter((line) => line.includes("token-all"))).toEqual([
      expect.stringContaining("secret/+/prod, secret/+/prod/*"),
    ]);
    await site.person("ann");
    await site.run("kv share secret/pay ann editor");
    expect((await site.run("policy who-can read secret/+/prod")).out).toMatch(/ {2}share of secret\/pay\/ with ann$/m);
  });

  it("is refused with + while a member could misread it", async () => {
    const cluster = await openCluster();
    await cluster.lowerVersion();
    const query = new Map([["path", ["secret/+/prod/"]]]);
    await expect(cluster.call("read", "sys/audit-search", { query })).rejects.toThrow("needs cluster version 13");
  });

  it("is named in an empty answer, which hides no folder", async () => {
    const site = await open();
    const shown = await site.session(
      "audit search -path=secret/pay/prdo -operation=read -since=1h",
      "audit tail -path=secret/pay/prdo/",
      "kv search db secret/+/prdo",
      "trash list secret/pay",
      "kv metadata get secret/pay",
      "kv references secret/pay",
      "kv rotation get secret/pay/",
      "kv delete secret/pay",
      "kv move secret/pay secret/billing",
      "kv delete -recursive -yes secret/+/prod/",
      "consumers secret/+/prod/",
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ audit search -path=secret/pay/prdo -operation=read -since=1h
      ! No request matches. Searched: secret/pay/prdo and all below it, operation read, since 1h.
      $ audit tail -path=secret/pay/prdo/
      ! No record matches. Searched: all below secret/pay/prdo/.
      $ kv search db secret/+/prdo
      ! No name contains "db". Searched: secret/+/prdo and all below it.
      Keys
      ----
      $ trash list secret/pay
      No entry found. Searched: secret/pay and all below it. A token sees only what it may create.
      $ kv metadata get secret/pay
      ! No value found at secret/pay
      ! It is a folder. See its secrets with: strongroom kv list secret/pay/
      ! Or their values with: strongroom kv get -format=env secret/pay/
      exit 2
      $ kv references secret/pay
      ! This command takes a secret, and secret/pay is a folder. See its secrets with: strongroom kv list secret/pay
      exit 1
      $ kv rotation get secret/pay/
      ! This command takes a secret, and secret/pay/ is a folder. See its secrets with: strongroom kv list secret/pay/
      exit 1
      $ kv delete secret/pay
      ! Nothing was changed: secret/pay is a folder. See its secrets with: strongroom kv list secret/pay
      $ kv move secret/pay secret/billing
      ! Nothing was changed: secret/pay is a folder. To move all its secrets, end it with "/".
      exit 1
      $ kv delete -recursive -yes secret/+/prod/
      ! This command takes one path, and "secret/+/prod/" is a pattern. For a name with * or +, write \\* or \\+.
      exit 1
      $ consumers secret/+/prod/
      ! This command takes one secret or folder, and "secret/+/prod/" is a pattern. For a name with * or +, write \\* or \\+.
      exit 1"
    `);
  });

  it("is copied as a folder without its slash, unless a secret has that name", async () => {
    const site = await open();
    expect((await site.run("kv copy secret/pay secret/first")).out).toContain("3 secrets were copied");
    await site.put("pay");
    expect((await site.run("kv copy secret/pay secret/second")).out).toContain("1 secret was copied");
  });

  it("is the destination of a folder without its slash", async () => {
    const site = await open();
    expect((await site.run("kv move secret/pay/prod/* secret/pay/live")).code).toBe(0);
    expect((await site.run("kv search -format=raw live")).out).toBe("secret/pay/live/db\n");
  });

  it("names a secret with a wildcard only after a backslash", async () => {
    const site = await open();
    await site.run("kv put secret/pay/\\* a=1");
    await site.run("kv put secret/\\+/*.example.com a=2");
    expect([await site.get("pay/*"), await site.get("+/*.example.com")]).toEqual([{ a: "1" }, { a: "2" }]);
    await site.run("kv metadata delete secret/pay/\\*");
    expect(secretsIn((await site.run("kv search db")).out)).toEqual(SECRETS);
  });

  it("is refused as a pattern by each command that takes none, before any request", async () => {
    const site = await Site.open();
    const [others, accepted] = [[] as string[], [] as string[]];
    const refuses = async (line: readonly string[]): Promise<void> => {
      const { code, err } = await site.run({ line });
      if (code === 0 || !err.includes('"secret/+/prod" is a pattern')) accepted.push(line.join(" "));
    };
    for (const [name, entry] of Object.entries(COMMANDS)) {
      const command = await entry.load();
      const count = Math.min(command.positional.max, Math.max(command.positional.min, 2));
      const uses = positionalUses(command, count);
      const words = (at: number): string[] =>
        Array.from({ length: count }, (_, i) => (i === at ? " secret/+/prod " : "x"));
      const isPath = /\b(?:PATH|FOLDER|SOURCE)\b/.test(command.usage.replace(/\S*=\S*/g, ""));
      if (isPath && uses.every((use) => use === "other")) others.push(name);
      for (const [at, use] of uses.entries())
        if (REFUSING.includes(use)) await refuses([...name.split(" "), ...words(at)]);
      for (const [flag, { value }] of Object.entries(command.flags)) {
        const use = flagUse(command, flag);
        if (value === "PATH" && use === "other") others.push(`${name} -${flag}`);
        if (REFUSING.includes(use)) await refuses([...name.split(" "), `-${flag}=secret/+/prod`, ...words(-1)]);
      }
    }
    await refuses(["run", "secret/+/prod", "--", "true"]);
    expect({ others: others.sort(), accepted }).toEqual({ others: OTHERS, accepted: [] });
  });
});

describe("the reads of an application", () => {
  it("stand under its own name, and not under that of its maker", async () => {
    const site = await open();
    await site.policy("admin", { "*": "create read update delete list sudo" });
    const { token, id } = await site.person("max", ["admin"]);
    const made = [
      "kv share -app=token -field=token secret/pay/prod/ billing viewer",
      "token create -field=token -display-name=cron -policy=pay-prod-db",
      "token create -field=token",
    ];
    for (const line of made)
      await site.read("secret/data/pay/prod/db", { token: (await site.run({ line, token })).out.trim() });
    const { requests } = await site.json<Found>("audit search -format=json -operation=read -path=secret/pay/prod");
    expect(requests.slice(-3)).toMatchObject([
      { client: "token-billing", person: "", person_id: "", role: "", maker: "max", maker_id: id },
      { client: "token-cron", person: "", person_id: "", role: "", maker: "max" },
      { client: "token", person: "max", person_id: id },
    ]);
    const { out } = await site.run("consumers secret/pay/prod");
    expect(out.split("\n").find((line) => line.includes("token-billing"))).not.toContain("max");
  });
});
