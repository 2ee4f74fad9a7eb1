import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

const sharesIn = (text: string) => [...text.matchAll(/Key \d: (\S+)/g)].map(([, share = ""]) => share);
const withoutShares = (text: string) => text.replace(/(Key \d:|Token \||Password \|) \S+/g, "$1 <secret>");
const giving = (line: string, typed = "") => ({ line, typed, token: "" });

/** Says whether these shares are the cluster's, which they show by generating a root token. */
async function areValid(site: Site, shares: readonly string[]): Promise<boolean> {
  await site.run("operator generate-root -init");
  const shown = await site.session(...shares.map((share) => giving("operator generate-root", share)));
  return shown.includes("Encoded Token");
}

const policiesOf = async (site: Site, token: string) =>
  (await site.read("auth/token/lookup-self", { token }))["policies"];

describe("operator generate-root", () => {
  it("gives a token that only the one-time password decodes", async () => {
    const site = await Site.open();
    const [first, second] = site.node.unsealKeys;
    const command = "operator generate-root";
    const otp = (await site.run(`${command} -generate-otp`)).out.trim();
    const shown = await site.session(
      `${command} -status`,
      giving(command, first),
      `${command} -init`,
      `${command} -cancel`,
      { line: `${command} -init -otp=${otp}` },
      giving(command, first),
    );
    expect(withoutShares(shown.replace(otp, "<secret>"))).toMatchInlineSnapshot(`
      "$ operator generate-root -status
      Key | Value
      Started | false
      $ operator generate-root
      ! No root token is being generated; start with -init.
      exit 1
      $ operator generate-root -init
      Key | Value
      Started | true
      Nonce | <id>
      Progress | 0/2
      Complete | false
      One-Time Password | <secret>

      Keep the one-time password: the new token can be decoded only with it.
      Next, each custodian: strongroom operator generate-root
      To see who has given a share: strongroom ceremony watch <id>
      $ operator generate-root -cancel
      Success! No root token is being generated.
      $ operator generate-root -init -otp=<secret>
      Key | Value
      Started | true
      Nonce | <id>
      Progress | 0/2
      Complete | false

      Next, each custodian: strongroom operator generate-root
      To see who has given a share: strongroom ceremony watch <id>
      $ operator generate-root
      ! Key share (will be hidden):
      Key | Value
      Started | true
      Nonce | <id>
      Progress | 1/2
      Complete | false"
    `);
    const last = await site.run(giving(command, second));
    expect(withoutShares(site.shown(last))).toMatchInlineSnapshot(`
      "! Key share (will be hidden):
      Key | Value
      Started | false
      Nonce | <id>
      Progress | 2/2
      Complete | true
      Encoded Token | <secret>"
    `);
    const encoded = /Encoded Token +(\S+)/.exec(last.out)?.[1];
    const { out } = await site.run(`${command} -decode=${encoded} -otp=${otp}`);
    expect(await policiesOf(site, out.trim())).toEqual(["root"]);
  });
});

describe("operator rekey", () => {
  it("keeps the old shares valid until the new ones are verified", async () => {
    const site = await Site.open();
    const command = "operator rekey";
    const old = site.node.unsealKeys.slice(0, 2);
    const approved = await site.session(
      `${command} -status`,
      giving(command, old[0]),
      `${command} -init -n=2 -t=2`,
      giving(command, old[0]),
    );
    expect(approved).toMatchInlineSnapshot(`
      "$ operator rekey -status
      Key | Value
      Started | false
      $ operator rekey
      ! No rekey is in progress; start one with -init.
      exit 1
      $ operator rekey -init -n=2 -t=2
      Key | Value
      Nonce | <id>
      Started | true
      Rekey Progress | 0/2
      New Shares | 2
      New Threshold | 2
      Verification Required | true

      Next, each custodian: strongroom operator rekey -nonce=<id>
      To see who has given a share: strongroom ceremony watch <id>
      $ operator rekey
      ! Key share (will be hidden):
      Key | Value
      Nonce | <id>
      Started | true
      Rekey Progress | 1/2
      New Shares | 2
      New Threshold | 2
      Verification Required | true"
    `);
    const last = await site.run(giving(command, old[1]));
    expect(withoutShares(site.shown(last))).toMatchInlineSnapshot(`
      "! Key share (will be hidden):
      Key 1: <secret>
      Key 2: <secret>

      They are NOT valid yet: the current shares stay valid until enough new ones are verified.

      Next, each custodian: strongroom operator rekey -verify -nonce=<id>"
    `);
    const fresh = sharesIn(last.out);
    const verified = await site.session(
      giving(`${command} -verify`, fresh[0]),
      `${command} -verify -status`,
      `${command} -verify -cancel`,
      ...fresh.map((share) => giving(`${command} -verify`, share)),
    );
    expect(verified).toMatchInlineSnapshot(`
      "$ operator rekey -verify
      ! New key share (will be hidden):
      Key | Value
      Verification Progress | 1/2
      $ operator rekey -verify -status
      Key | Value
      Verification Progress | 1/2
      $ operator rekey -verify -cancel
      Key | Value
      Verification Progress | 0/2

      Next, each custodian: strongroom operator rekey -verify
      $ operator rekey -verify
      ! New key share (will be hidden):
      Key | Value
      Verification Progress | 1/2
      $ operator rekey -verify
      ! New key share (will be hidden):
      Success! The new shares are valid now, and the old ones no longer are.
      Backups from before this rekey still need the old shares: keep those for as long as these backups."
    `);
    expect([await areValid(site, fresh), await areValid(site, old)]).toEqual([true, false]);
  });

  it("is cancelled, or takes effect at once with -no-verify", async () => {
    const site = await Site.open();
    const command = "operator rekey";
    await site.run(`${command} -init`);
    expect(
      await site.session(`${command} -cancel`, `${command} -status -target=other`, `${command} -backup-delete`),
    ).toMatchInlineSnapshot(`
      "$ operator rekey -cancel
      Success! No rekey is in progress; the current shares stay valid.
      $ operator rekey -status -target=other
      ! -target must be barrier or recovery.
      exit 1
      $ operator rekey -backup-delete
      Success! No encrypted shares are stored in the cluster."
    `);
    await site.run(`${command} -init -no-verify -n=1 -t=1`);
    await site.run(giving(command, site.node.unsealKeys[0]));
    const { out } = await site.run(giving(command, site.node.unsealKeys[1]));
    expect(withoutShares(out)).toBe(
      "Key 1: <secret>\n\nThe new shares are valid now, and the old ones no longer are.\nBackups from before this rekey still need the old shares: keep those for as long as these backups.\n",
    );
    expect(await areValid(site, sharesIn(out))).toBe(true);
  });
});

describe("ceremony start", () => {
  const running = async (site: Site) => (await site.read<{ ceremonies: { id: string }[] }>("sys/ceremony")).ceremonies;

  it("shows the new root token to the starter once the custodians have joined", async () => {
    const site = await Site.open();
    expect(await site.session("ceremony watch", "ceremony start party")).toMatchInlineSnapshot(`
      "$ ceremony watch
      ! No ceremony is in progress.
      exit 1
      $ ceremony start party
      ! There is no ceremony "party": choose unseal, rekey or generate-root.
      exit 1"
    `);
    const started = site.run("ceremony start generate-root");
    await expect.poll(() => running(site)).toHaveLength(1);
    const id = (await running(site))[0]?.id;
    for (const share of site.node.unsealKeys.slice(1)) await site.run(giving(`ceremony join ${id}`, share));
    const { code, out } = await started;
    expect([code, out.split("\n")[0]]).toEqual([0, `Each custodian joins with: strongroom ceremony join ${id}`]);
    expect(await policiesOf(site, /\nRoot Token: (\S+)\n$/.exec(out)?.[1] ?? "")).toEqual(["root"]);
  });

  it("fails when its ceremony is cancelled, and watch does not choose between two", async () => {
    const site = await Site.open();
    const started = site.run("ceremony start -n=4 -t=3 rekey");
    await expect.poll(() => running(site)).toHaveLength(1);
    expect(await site.read("sys/rekey/init")).toMatchObject({ n: 4, t: 3, verification_required: true });
    await site.run("operator generate-root -init");
    const { code, err } = await site.run("ceremony watch");
    expect([code, err.split("\n").length]).toEqual([1, 4]);
    await site.run("operator rekey -cancel");
    expect((await started).code).toBe(2);
  });
});

describe("namespace", () => {
  it("creates, lists and deletes namespaces", async () => {
    const site = await Site.open();
    const shown = await site.session(
      "namespace list",
      "namespace create -custom-metadata=owner=ann -field=path team",
      "namespace create -field=path team/app",
      "namespace list",
      "namespace scan",
      "namespace delete team/app",
      "namespace delete none",
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ namespace list
      ! No value found at sys/namespaces
      exit 2
      $ namespace create -custom-metadata=owner=ann -field=path team
      team/
      $ namespace create -field=path team/app
      team/app/
      $ namespace list
      Keys
      team/
      $ namespace scan
      Keys
      team/
      team/app/
      $ namespace delete team/app
      ! The trash keeps it until 2030-01-08 00:00 UTC.
      ! To undo it: strongroom trash restore team/sys/namespaces/app -id=<id>
      Success! Namespace deletion scheduled: team/app
      $ namespace delete none
      ! WARNING! requested namespace does not exist
      Requested namespace does not exist"
    `);
    expect((await site.run("namespace list -detailed")).out).toMatch(/^team\/ +map\[owner:ann\] /m);
  });

  it("prints the shares of a namespace's own seal, which unseal it", async () => {
    const site = await Site.open();
    const { out } = await site.run("namespace create -key-shares=3 -key-threshold=2 bank");
    expect(withoutShares(out).split("\n").slice(0, 7)).toMatchInlineSnapshot(`
      [
        "Unseal Key 1: <secret>",
        "Unseal Key 2: <secret>",
        "Unseal Key 3: <secret>",
        "",
        "Give each share to its custodian: they are not shown again. The namespace is sealed until",
        "2 of them are submitted with "strongroom namespace unseal".",
        "",
      ]
    `);
    const shares = sharesIn(out);
    expect(out.split(shares[0] ?? "")).toHaveLength(2);
    const unseal = (typed = "") => ({ line: "namespace unseal bank", typed });
    expect(await site.session(unseal(shares[2]), unseal(shares[0]))).toMatchInlineSnapshot(`
      "$ namespace unseal bank
      ! Unseal Key (will be hidden):
      Key | Value
      Seal Type | shamir
      Initialized | true
      Sealed | true
      Total Shares | 3
      Threshold | 2
      Unseal Progress | 1/2
      Unseal Nonce | <id>
      $ namespace unseal bank
      ! Unseal Key (will be hidden):
      Key | Value
      Seal Type | shamir
      Initialized | true
      Sealed | false
      Total Shares | 3
      Threshold | 2"
    `);
    site.file("seal.hcl", 'seal "shamir" {\n shares = 1\n threshold = 1\n}');
    expect(await site.json("namespace create -seal=~/seal.hcl -field=key_shares -format=json vault")).toHaveLength(1);
  });

  it("creates none whose seal is unclear, or whose shares would not be shown", async () => {
    const site = await Site.open();
    site.file("empty", "");
    const flags = ["-n=3 -seal=~/empty", "-seal=~/empty", "-seal=~/missing", "-pgp-keys=~/empty", "-t=2 -field=id"];
    expect(await site.session(...flags.map((each) => `namespace create ${each} bank`))).toMatchInlineSnapshot(`
      "$ namespace create -n=3 -seal=~/empty bank
      ! Give either -seal or the numbers of shares.
      exit 1
      $ namespace create -seal=~/empty bank
      ! ~/empty is empty.
      exit 1
      $ namespace create -seal=~/missing bank
      ! Cannot read the seal from ~/missing: ENOENT: no such file or directory, open '~/missing'
      exit 1
      $ namespace create -pgp-keys=~/empty bank
      ! -pgp-keys needs -key-shares or -seal.
      exit 1
      $ namespace create -t=2 -field=id bank
      ! This -field would hide the key shares, which are shown only once.
      exit 1"
    `);
    expect((await site.run("namespace lookup bank")).code).toBe(2);
  });
});
