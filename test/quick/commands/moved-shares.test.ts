/** What `kv move` refuses and warns of, for each position of a share. The console calls the same two functions. */
import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

const ALL = 'capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"]';
const GATE = 'control_group { factor "f" { identity { group_names = ["security"] approvals = 1 } } }';
const RULES = { deny: 'capabilities = ["deny"]', gate: `capabilities = ["read"] ${GATE}` };
/** Each takes `a/from/in/x` to `b/to/in/x`. */
const MOVES = {
  folder: "@a/from/ @b/to/",
  steps: "-one-by-one @a/from/ @b/to/",
  secret: "@a/from/in/x @b/to/in/x",
};
const POSITIONS = {
  "": "encloses",
  "a/": "stays",
  "a/from/": "moves",
  "a/from/in/": "moves",
  "b/": "awaits",
  "b/to/": "awaits",
  "b/to/in/": "awaits",
  "b/beside/": "stays",
};
const REFUSED = "Nothing was moved";

async function open(verb = "move") {
  const site = await Site.open();
  for (const name of ["ann", "bob", "dan"]) await site.person(name);
  const policy = (name: string, rules: Record<string, string>) =>
    site.write(`sys/policies/acl/${name}`, {
      policy: Object.entries(rules)
        .map(([path, body]) => `path "${path}" { ${body} }\n`)
        .join(""),
    });
  const mover = async (name: string, rules: Record<string, string>) => {
    await policy(name, { "secret/*": ALL, ...rules });
    return (await site.person(name, [name])).token;
  };
  const tokens = {
    admin: await mover("admin", { "sys/shares/*": ALL }),
    lead: await mover("lead", { "sys/shares/secret/+/a/*": ALL }),
    writer: await mover("writer", {}),
  };
  let count = 0;
  /** Runs a move in a new folder, for which `@` stands. It passes protections, so that the server judges their move. */
  const move = async (line: string, token: string, shares: readonly string[], rules: Record<string, string> = {}) => {
    const top = `t${count++}/`;
    await site.put(`${top}a/from/in/x`, { password: "p" });
    if (line.includes("-one-by-one")) await site.put(`${top}a/from/in/y`, { password: "p" });
    for (const share of shares) await site.write(`sys/shares/secret/${top}${share}`);
    const own = Object.entries(rules).map(([path, body]) => [`secret/data/${top}${path}`, body]);
    await policy("limit", { other: ALL, ...Object.fromEntries(own) });
    return await site.run({ line: `kv ${verb} -emergency=now ${line.replaceAll("@", `secret/${top}`)}`, token });
  };
  return { site, tokens, mover, move };
}

it.each(["-namespace=team kv/a/ kv/b/", "team/kv/a/ team/kv/b/", "-namespace=team kv/a/x kv/b/x"])(
  "kv move %s warns of the policies of enclosing namespaces",
  async (line) => {
    const site = await Site.open();
    await site.write("sys/namespaces/team", {});
    await site.write("team/sys/mounts/kv", { type: "kv", options: { version: "2" } });
    await site.write("team/kv/data/a/x", { data: { password: "p" } });
    await site.put("a/x", { password: "p" });
    const warning = expect.stringContaining("Enclosing namespaces were not checked");
    expect(await site.run(`kv move ${line}`)).toMatchObject({ code: 0, err: warning });
    expect(await site.run("kv move secret/a/ secret/b/")).toMatchObject({ code: 0, err: "" });
  },
);

describe.each(Object.entries(MOVES))("kv move: %s", (kind, line) => {
  it.each(Object.entries(RULES))("warns of a %s that stays behind, also without a share", async (_name, rule) => {
    const { tokens, move } = await open();
    const left = await move(line, tokens.admin, [], { "a/from/in/*": rule });
    expect(left).toMatchObject({ code: 0, err: expect.stringContaining('policy "limit" stays at') });
    expect((await move(line, tokens.admin, [], { "a/from/in/*": rule, "b/to/in/*": rule })).err).not.toContain(
      "stays at",
    );
  });

  it("does not free a share from a deny that a narrower rule outranks", async () => {
    const { tokens, move } = await open();
    const rules = { "a/*": RULES.deny, "a/from/*": 'capabilities = ["list"]' };
    expect((await move(line, tokens.admin, ["viewer:ann"], rules)).err).toContain(REFUSED);
  });

  describe.each(["admin", "lead", "writer"] as const)("by the %s", (who) => {
    const carries = kind === "folder" || (kind === "steps" && who !== "writer");

    it.each(Object.entries(RULES))("does not silently free a share from a %s", async (_name, rule) => {
      const { tokens, move } = await open();
      for (const [at, position] of Object.entries(POSITIONS)) {
        const escapes = position === "moves" ? carries : position !== "stays";
        const { err } = await move(line, tokens[who], [`${at}viewer:ann`], { "a/from/in/*": rule });
        const refuses = escapes && who !== "writer";
        const found = ["restricts", REFUSED, "policy limit"].map((text) => err.includes(text));
        expect(found, `${at}: ${err}`).toEqual([escapes, refuses, refuses]);
      }
    });

    it("goes on if the rule has a counterpart, and warns of the shares at the destination", async () => {
      const { tokens, move } = await open();
      const warning = { admin: "gives ann access", lead: "cannot be listed", writer: "Other shares give" }[who];
      for (const [at, position] of Object.entries(POSITIONS)) {
        const rules = { "a/from/in/*": RULES.deny, "b/to/in/*": RULES.deny };
        const { err } = await move(line, tokens[who], [`${at}viewer:ann`], rules);
        expect(err, at).not.toMatch(/restricts|Nothing was moved/);
        expect(err.includes(warning), `${at}: ${err}`).toBe(position === "awaits" || who === "lead");
      }
    });

    it("does not silently shed a protection, or let another approver decide", async () => {
      const { tokens, move } = await open();
      for (const [bob, other, isShed] of [
        ["", "b/to/approver:dan", false],
        ["a/", "b/beside/approver:bob", true],
        ["a/", "b/approver:dan", true],
        ["a/", "b/approver:bob", false],
        ["a/from/", "b/beside/approver:dan", !carries],
        ["a/from/", "b/to/approver:dan", true],
        ["a/from/", "b/to/approver:bob", false],
        ["a/from/in/", "b/to/in/approver:dan", true],
      ] as const) {
        const { err } = await move(line, tokens[who], [`${bob}approver:bob`, other]);
        const found = [/need approval|approvers of its own/.test(err), err.includes(REFUSED)];
        expect(found, `${bob} ${other}: ${err}`).toEqual([isShed, isShed && who !== "writer"]);
      }
    });
  });
});

describe("kv move", () => {
  it("moves a lead's whole folder with the rights that the guide names", async () => {
    const site = await Site.open();
    await site.person("ann");
    const grants = (folder: string) => ({
      [`sys/shares/secret/${folder}/*`]: "read list update delete",
      [`secret/+/${folder}/*`]: "create read update patch delete list",
    });
    await site.policy("lead", { ...grants("shop"), ...grants("store"), "secret/move/shop": "update" });
    const { token } = await site.person("lea", ["lead"]);
    await site.put("shop/db");
    await site.write("sys/shares/secret/shop/viewer:ann");
    const { code, out } = await site.run({ line: "kv move secret/shop/ secret/store/", token });
    expect([code, out]).toEqual([0, expect.stringContaining("Moved the share with")]);
  });

  it.each([
    [MOVES.folder, "stays behind"],
    [MOVES.steps, REFUSED],
  ])("takes no share to secrets that its token cannot list: %s", async (line, result) => {
    const { site, mover, move } = await open();
    const token = await mover("blind", {
      "sys/shares/*": ALL.replace("[", '["sudo", '),
      "secret/metadata/t0/b/*": 'capabilities = ["create"]',
    });
    await site.put("t0/b/to/payroll", { password: "p" });
    const { out, err } = await move(line, token, ["a/from/viewer:ann"]);
    expect(out + err).toContain(result);
    expect((await site.run("list sys/shares/secret/t0/")).out).toContain("a/from/viewer");
  });

  it("leaves a program at the old path with a refusal that names the path of the API", async () => {
    const { site } = await open();
    const { out: token } = await site.run("kv share -app=token -field=token secret/store web viewer");
    const refusal = async (path: string) => (await site.run({ line: `run ${path} -- true`, token })).err;
    expect(await refusal("secret/shop/")).toContain("/v1/secret/metadata/shop/");
    expect(await refusal("secret/shop/db")).toContain("/v1/secret/data/shop/db");
  });

  it.each(["x", "x\\*", "+x", "*x", "{{x}}"])("judges the secret %s by its own name", async (name) => {
    const { site, tokens, move } = await open();
    for (const [top, denied] of ["in/*", "in/other"].entries()) {
      await site.run(`kv put secret/t${top}/in/${name} a=b`);
      const { err, code } = await move(`@in/${name} @${name}`, tokens.admin, ["editor:ann"], { [denied]: RULES.deny });
      expect([code, err.includes(REFUSED)], err).toEqual(top === 0 ? [2, true] : [0, false]);
    }
  });
});

describe.each(Object.entries(MOVES))("kv copy: %s", (_kind, line) => {
  it.each(["none", "deny", "gate"] as const)("warns if a share opens more of the copy (rule: %s)", async (rule) => {
    const { tokens, move } = await open("copy");
    for (const [at, position] of Object.entries(POSITIONS)) {
      const rules = rule === "none" ? {} : { "a/from/in/*": RULES[rule] };
      const { code, out, err } = await move(line, tokens.writer, [`${at}viewer:ann`], rules);
      const opens = position === "awaits" || (position === "encloses" && rule !== "none");
      expect([code, (out + err).includes("Shares open")], at).toEqual([0, opens]);
    }
  });

  it("leaves the shares where they are, and takes an approver for no reader", async () => {
    const { site, tokens, move } = await open("copy");
    const { err } = await move(line, tokens.writer, ["a/from/viewer:ann", "approver:bob"], { "a/*": RULES.deny });
    expect(err).toBe("");
    await expect(site.read("sys/shares/secret/t0/a/from/viewer:ann")).resolves.toMatchObject({ role: "viewer" });
  });
});
