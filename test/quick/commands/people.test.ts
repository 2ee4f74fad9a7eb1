import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { codeOf, fromBase32, periodAt } from "@strongroom/logical";
import { describe, expect, it } from "vitest";
import { Site, typing } from "./site.ts";

const PASSWORD = "correct horse";

const linkFor = async (site: Site, words: string) => (await site.run(`invite -field=link ${words}`)).out;
const storedToken = (site: Site) => readFileSync(join(site.folder, ".vault-token"), "utf8");
const withoutKeys = (text: string) => text.replace(/#\S+/g, "#<secret>").replace(/[A-Z2-7]{32}/g, "<key>");

/** Returns the code of the authenticator whose address is in `text`. */
function codeFrom(site: Site, text: string): string {
  const secret = fromBase32(/secret=(\w+)/.exec(text)?.[1] ?? "") ?? new Uint8Array();
  const settings = { secret, algorithm: "SHA1", digits: 6, periodSeconds: 30 } as const;
  return codeOf(settings, periodAt(settings, site.time.wallMs()));
}

async function requireCodes(site: Site, namespace = ""): Promise<string | undefined> {
  const { method_id: id } = await site.write(`${namespace}identity/mfa/method/totp`, { issuer: "Shop" });
  const enforcement = { mfa_method_ids: [id], auth_method_types: ["userpass"] };
  await site.write(`${namespace}identity/mfa/login-enforcement/all`, enforcement);
  return String(id);
}

describe("invite", () => {
  it("enables the login, replaces a link, and lists and withdraws invitations", async () => {
    const site = await Site.open();
    const shown = await site.session(
      "invite list",
      "invite Ann",
      "invite -ttl=8h -link-address=https://secrets.example.com/base/ ann",
      "invite a/b",
      "invite -ttl=900h bob",
      "auth enable -path=staff userpass",
      "invite -path=/staff/ bob",
      "invite list",
      "invite withdraw ann",
      "invite withdraw ann",
    );
    expect(withoutKeys(shown)).toMatchInlineSnapshot(`
      "$ invite list
      There are no invitations.
      $ invite Ann
      Send this link to ann alone. It works once, until 2030-01-04T00:00:00Z.

        <address>/ui/invitation/ann#<secret>

      It opens in a browser, or at a terminal with: strongroom invite accept
      Its address works only on this machine. For a person elsewhere, repeat with -link-address=URL.
      $ invite -ttl=8h -link-address=https://secrets.example.com/base/ ann
      Send this link to ann alone. It works once, until 2030-01-01T08:00:00Z.

        https://secrets.example.com/base/ui/invitation/ann#<secret>

      It opens in a browser, or at a terminal with: strongroom invite accept
      The earlier link no longer works.
      $ invite a/b
      ! A name must not be empty or contain a slash.
      exit 1
      $ invite -ttl=900h bob
      ! POST identity/invitation/bob: 400 * ttl must be from 1 second to 30 days
      exit 2
      $ auth enable -path=staff userpass
      Success! Enabled the userpass auth method at: staff/
      $ invite -path=/staff/ bob
      Send this link to bob alone. It works once, until 2030-01-04T00:00:00Z.

        <address>/ui/invitation/bob#<secret>

      It opens in a browser, or at a terminal with: strongroom invite accept
      Its address works only on this machine. For a person elsewhere, repeat with -link-address=URL.
      To let users change their passwords: strongroom auth tune -options=password_change=true staff
      $ invite list
      Name | Invited by | Expires | State
      ann | root | 2030-01-01T08:00:00Z | open
      bob | root | 2030-01-04T00:00:00Z | open
      $ invite withdraw ann
      Success! The invitation of ann is withdrawn.
      $ invite withdraw ann
      ! Nothing was withdrawn: this name has no invitation, or has accepted it: offboard a person who has.
      exit 1"
    `);
    expect(await site.json("invite list -format=json")).toMatchObject({ data: { keys: ["bob"] } });
  });
});

describe("invite accept", () => {
  it("sets the password at the server of the link, and stores the token", async () => {
    const site = await Site.open();
    const link = await linkFor(site, "-path=staff ann");
    const accept = (typed: string[], more = {}) => ({ line: "invite accept", typed: typing(link, ...typed), ...more });
    const shown = await site.session(
      accept([""]),
      accept([PASSWORD, "another"], { answer: "" }),
      accept(["short"]),
      accept(["short", "short", PASSWORD, PASSWORD], { answer: "", environment: { VAULT_ADDR: "" } }),
      accept([PASSWORD]),
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ invite accept
      ! Link (will be hidden): New password (will be hidden): The password is empty. Nothing was changed.
      Choose the password of ann at <address>.
      exit 1
      $ invite accept
      ! Link (will be hidden): New password (will be hidden): New password again: The two passwords differ. Nothing was changed.
      Choose the password of ann at <address>.
      exit 1
      $ invite accept
      ! Link (will be hidden): New password (will be hidden): POST identity/invitation/ann/accept: 400 * a password needs at least 8 characters
      Choose the password of ann at <address>.
      exit 2
      $ invite accept
      ! Link (will be hidden): New password (will be hidden): New password again: Try again: a password needs at least 8 characters
      ! New password (will be hidden): New password again:
      Choose the password of ann at <address>.
      Success! Your password is set, and you are logged in. The token is stored in ~/.vault-token.

      For later commands:
        export VAULT_ADDR='<address>'
        unset VAULT_TOKEN

      To log in again: strongroom login -method=userpass -path='staff' username='ann'
      $ invite accept
      ! Link (will be hidden): POST identity/invitation/ann/lookup: 400 * this link is used, replaced, withdrawn or incomplete: log in if you have a password, or ask for a new link
      exit 2"
    `);
    expect(await site.read("auth/token/lookup-self", { token: storedToken(site) })).toMatchObject({
      display_name: "staff-ann",
    });
  });

  it("gives up after three passwords that are refused, and logs nobody in with -no-login", async () => {
    const site = await Site.open();
    const link = await linkFor(site, "ann");
    const { code, err } = await site.run({ line: `invite accept ${link}`, typed: "short", answer: "" });
    expect([code, err.match(/Try again/g)?.length]).toEqual([2, 2]);
    const { out } = await site.run({ line: `invite accept -no-login ${link}`, typed: PASSWORD });
    expect(out).toBe(`Choose the password of ann at ${site.address}.\nSuccess! Your password is set.\n`);
    expect(existsSync(join(site.folder, ".vault-token"))).toBe(false);
    await site.logIn("auth/userpass/login/ann", { password: PASSWORD });
  });

  it("refuses what is not a whole link, and does not repeat it", async () => {
    const site = await Site.open();
    const page = `${site.address}/ui/invitation/ann`;
    for (const link of ["ann", page, `${page}#`, `${site.address}/ui/ann#s`, `${page.replace("http", "ftp")}#s`]) {
      expect(await site.run(`invite accept ${link}`)).toEqual({
        code: 1,
        out: "",
        err: "This is not the link of an invitation. Copy all of it, with the part after the #.\n",
      });
    }
  });

  it("enrols a second factor in the namespace of the link, and takes a corrected code", async () => {
    const site = await Site.open();
    await site.write("sys/namespaces/team");
    const link = await linkFor(site, "-namespace=team bob@example.com");
    await requireCodes(site, "team/");
    let seen = "";
    const typed = typing(link, PASSWORD, PASSWORD, "0", () => codeFrom(site, seen).replace(/.../, "$& "));
    const step = { line: "invite accept", token: "", typed, answer: "", onError: (text: string) => (seen += text) };
    expect(withoutKeys(await site.session(step))).toMatchInlineSnapshot(`
      "$ invite accept
      ! Link (will be hidden): New password (will be hidden): New password again:
      ! Your login needs a second factor. Add this key to an authenticator app:
      !
      !   <key>
      !   otpauth://totp/Shop:bob@example.com?algorithm=SHA1&digits=6&issuer=Shop&period=30&secret=<key>
      !
      ! Code for Shop (will be hidden): Try again: the code for Shop is wrong: enter the one that the authenticator app shows now
      ! Code for Shop (will be hidden):
      Choose the password of bob@example.com at <address>.
      Success! Your password is set, and you are logged in. The token is stored in ~/.vault-token.

      For later commands:
        export VAULT_NAMESPACE='team'

      To log in again: strongroom login -method=userpass username='bob@example.com'"
    `);
    expect(await site.read("team/auth/token/lookup-self", { token: storedToken(site) })).toMatchObject({
      meta: { username: "bob@example.com" },
    });
  });
});

describe("login with a second factor", () => {
  it("prompts for the code three times at a terminal, and once in a pipe", async () => {
    const site = await Site.open();
    const ann = await site.person("ann");
    const method_id = await requireCodes(site);
    const { url } = await site.write<{ url: string }>("identity/mfa/method/totp/admin-generate", {
      method_id,
      entity_id: ann.id,
    });
    const line = "login -no-print -method=userpass username=ann";
    const logIn = (interactive: boolean, ...codes: string[]) =>
      site.run({ line, token: "", interactive, typed: typing("pw", ...codes) });
    const prompts = ({ code, err }: { code: number; err: string }) => [code, err.match(/Code for/g)?.length];
    expect(site.shown(await logIn(true, "0", ` ${codeFrom(site, url)} `))).toMatchInlineSnapshot(`
      "! Password (will be hidden): Code for totp method <id> (will be hidden): The code is wrong or was used before. Try again.
      ! Code for totp method <id> (will be hidden):"
    `);
    expect(await site.read("auth/token/lookup-self", { token: storedToken(site) })).toMatchObject({
      entity_id: ann.id,
    });
    expect(site.shown(await logIn(false, "0"))).toMatchInlineSnapshot(`
      "! Password (will be hidden): Code for totp method <id> (will be hidden): POST sys/mfa/validate: 403 * failed to satisfy enforcement all. error: MFA credentials not supplied or incorrect
      !
      ! Log in again. After several wrong codes, wait before the next attempt.
      exit 2"
    `);
    expect(prompts(await logIn(true, "0", "1", "2"))).toEqual([2, 3]);
    await site.write("identity/mfa/method/totp/admin-destroy", { method_id, entity_id: ann.id });
    expect((await logIn(true)).err).toMatch(
      /hidden\): This login needs an authenticator app, and you are not enrolled/,
    );
  });
});

describe("password change", () => {
  it("ends the other logins only if the person says so", async () => {
    const site = await Site.open();
    await site.run({ line: `invite accept ${await linkFor(site, "cy")}`, typed: PASSWORD });
    const change = (old: string, next: string, more = {}) => ({
      line: "password change",
      token: "",
      typed: typing(old, next, next),
      ...more,
    });
    expect(
      await site.session(change("wrong", "second password"), change(PASSWORD, "second password", { answer: "y" })),
    ).toMatchInlineSnapshot(`
      "$ password change
      ! Old password (will be hidden): New password (will be hidden): POST identity/password: 400 * the old password is wrong
      exit 2
      $ password change
      ! Old password (will be hidden): New password (will be hidden): New password again:
      Success! Your password is changed."
    `);
    const logIn = (password: string) => site.logIn("auth/userpass/login/cy", { password });
    const lookUp = async ({ token }: { token: string }) => (await site.run({ line: "token lookup", token })).code;
    const other = await logIn("second password");
    expect(await site.session(change("second password", PASSWORD, { answer: "n" }))).toMatchInlineSnapshot(`
      "$ password change
      ! Old password (will be hidden): New password (will be hidden): New password again: Also revoke the leases of your 1 other login? [y/N]
      Success! Your password is changed. Your other logins have ended."
    `);
    expect(await lookUp(other)).toBe(2);
    await logIn(PASSWORD);
    await logIn(PASSWORD);
    expect(await site.session(change(PASSWORD, "third password", { answer: "Yes" }))).toMatchInlineSnapshot(`
      "$ password change
      ! Old password (will be hidden): New password (will be hidden): New password again: Also revoke the leases of your 2 other logins? [y/N]
      Success! Your password is changed. Your other logins have ended."
    `);
    const last = await logIn("third password");
    await site.run(change("third password", PASSWORD, { line: "password change -end-other-logins" }));
    expect([await lookUp(other), await lookUp(last), await lookUp({ token: "" })]).toEqual([2, 2, 0]);
  });
});

describe("offboard", () => {
  it("lists what a person holds and knows, asks, and ends it", async () => {
    const site = await Site.open();
    for (const name of ["db", "api"]) await site.put(name, { password: "first" });
    await site.write("secret/rotation/db", { period: "720h", key: "password" });
    await site.write("secret/references/copy", { keys: { url: "db://{{secret/api#password}}" } });
    await site.policy("staff", { "secret/data/*": "read" });
    const mia = await site.person("mia", ["staff"]);
    for (const name of ["db", "copy"]) await site.read(`secret/data/${name}`, { token: mia.token });
    site.time.jumpWall(1000);
    expect(
      await site.session({ line: "offboard -rotate mia", answer: "no" }, "offboard -rotate mia"),
    ).toMatchInlineSnapshot(`
      "$ offboard -rotate mia
      ! Kind | Name | State | Detail
      ! entity | mia | enabled
      ! token | <accessor> | live | userpass-mia, login
      !
      ! Replace:
      ! Secret | State | Detail
      ! secret/api | current | knows password; via secret/copy
      ! secret/copy | current | knows url
      ! secret/db | current | knows password; can rotate
      !
      ! Not checked: what the client has learned or was handed without a read, such as a key share or a root token, and what other systems still accept.
      ! This is the plan for mia. Nothing was changed.
      ! Offboard mia and rotate? Type "yes": Nothing was changed.
      exit 1
      $ offboard -rotate mia
      Kind | Name | State | Detail
      entity | mia | disabled
      token | <accessor> | revoked | userpass-mia, login

      Ended: mia cannot log in, and nothing with its origin works.

      Replace:
      Secret | State | Detail
      secret/db | rotated
      secret/api | due | knows password; via secret/copy
      secret/copy | due | knows url

      Not checked: what the client has learned or was handed without a read, such as a key share or a root token, and what other systems still accept.
      2 secrets need new values: see \`strongroom expiring\`."
    `);
    expect((await site.run({ line: "token lookup", token: mia.token })).code).toBe(2);
    expect(await site.get("db")).not.toEqual({ password: "first" });
  });
});
