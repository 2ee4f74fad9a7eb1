import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type RunOptions, run } from "@strongroom/cli/testing";
import { codeOf, fromBase32, periodAt } from "@strongroom/logical";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { DevServer } from "../dev-process.ts";

const PASSWORD = "correct horse";
const folder = mkdtempSync(join(tmpdir(), "strongroom-invitations-"));
let server: DevServer;

beforeAll(async () => {
  server = await DevServer.start(folder);
});
afterAll(async () => {
  await server?.close();
  rmSync(folder, { recursive: true, force: true });
});

const asRoot = (...args: string[]) => run(args, { environment: { VAULT_ADDR: server.address, VAULT_TOKEN: "root" } });
const linkFor = async (name: string, ...flags: string[]) => (await asRoot("invite", "-field=link", ...flags, name)).out;

/** Returns a person with a home of their own, who types these lines at hidden prompts. */
function person() {
  const home = mkdtempSync(join(folder, "home-"));
  return (args: string[], lines: (string | (() => string))[] = [], options: RunOptions = {}) => {
    const typed = (): string => {
      const line = lines.shift() ?? "";
      return typeof line === "string" ? line : line();
    };
    // The link names the server.
    return run(args, {
      typed,
      environment: { HOME: home, ...(args[0] !== "invite" && { VAULT_ADDR: server.address }) },
      ...options,
    });
  };
}

describe("strongroom invite", () => {
  it("enables the login, and gives a link that logs a person in at a terminal", async () => {
    const first = await asRoot("invite", "Ann");
    expect(first.out).toContain(`${server.address}/ui/invitation/ann#`);
    expect((await asRoot("invite", "ann")).out).toContain("The earlier link no longer works.");
    expect((await asRoot("invite", "list")).out).toMatch(/^ann +\S+ +\S+ +open$/m);
    const [ann, link] = [person(), await linkFor("ann")];
    const damaged = await ann(["invite", "accept"], [link.split("#")[0] ?? ""]);
    expect([damaged.code, damaged.err]).toEqual([1, expect.stringContaining("with the part after the #")]);
    const differing = await ann(["invite", "accept"], [link, PASSWORD, "another"], { answer: "" });
    expect(differing.err).toContain("The two passwords differ.");
    const accepted = await ann(["invite", "accept"], [link, "short", "short", PASSWORD, PASSWORD], { answer: "" });
    expect([accepted.code, accepted.err]).toEqual([0, expect.stringContaining("at least 8 characters")]);
    expect(accepted.out).toContain(`export VAULT_ADDR='${server.address}'`);
    expect((await ann(["token", "lookup"])).out).toContain("userpass-ann");
    const again = await person()(["invite", "accept", link], [PASSWORD]);
    expect([again.code, again.err.includes(link.split("#")[1] ?? "")]).toEqual([2, false]);
    expect((await asRoot("invite", "list")).out).toBe("There are no invitations.\n");
    expect((await asRoot("invite", "withdraw", "ann")).code).toBe(1);
  });

  it("enrols a second factor, in the namespace of the link", async () => {
    await server.ask("POST", "sys/namespaces/team", {});
    const link = await linkFor("bob@example.com", "-namespace=team");
    const { method_id: id } = await server.ask("POST", "team/identity/mfa/method/totp", { issuer: "Shop" });
    const enforcement = { mfa_method_ids: [id], auth_method_types: ["userpass"] };
    await server.ask("POST", "team/identity/mfa/login-enforcement/all", enforcement);
    let shown = "";
    const code = (): string => {
      const secret = fromBase32(/secret=(\w+)/.exec(shown)?.[1] ?? "") ?? new Uint8Array();
      const settings = { secret, algorithm: "SHA1", digits: 6, periodSeconds: 30 } as const;
      return codeOf(settings, periodAt(settings, Date.now()));
    };
    const options = { answer: "", onError: (text: string) => (shown += text) };
    const accepted = await person()(["invite", "accept"], [link, PASSWORD, PASSWORD, "0", code], options);
    expect([accepted.code, accepted.err]).toEqual([0, expect.stringContaining("the code for Shop is wrong")]);
    expect(accepted.out).toContain("export VAULT_NAMESPACE='team'");
  });
});

describe("strongroom password change", () => {
  it("ends the other logins, and offers to revoke their leases", async () => {
    const [here, there] = [person(), person()];
    await here(["invite", "accept"], [await linkFor("cy"), PASSWORD]);
    await there(["login", "-method=userpass", "username=cy"], [PASSWORD]);
    expect((await here(["password", "change"], ["wrong", "second password"])).err).toContain("old password is wrong");
    expect((await there(["token", "lookup"])).code).toBe(0);
    const asked = await here(["password", "change"], [PASSWORD, "second password", "second password"], { answer: "n" });
    expect(asked.err).toContain("Also revoke the leases of your 1 other login");
    expect(asked.out).toContain("Your other logins have ended.");
    expect([(await here(["token", "lookup"])).code, (await there(["token", "lookup"])).code]).toEqual([0, 2]);
  });
});
