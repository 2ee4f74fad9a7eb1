import { parseSerial } from "@strongroom/x509";
import { crlAt, serialsOf } from "../import/certificates.ts";
import { get, put, strings } from "../import/kind.ts";
import { isSet } from "../import/settings.ts";
import type { PacedApi } from "../paced-api.ts";
import type { SnapshotMount } from "../snapshot/snapshot.ts";
import { follow } from "./follow.ts";
import { itemsIn, NOT_IN_SNAPSHOT, takeListed } from "./joins.ts";
import { eachMount, type RowContext, type RowImporter } from "./row-importer.ts";
import type { Tally } from "./tally.ts";

const WHAT = "CA keys";
const SETTINGS = ["issuers", "keys", "crl", "cluster", "auto-tidy", "auto-tidy-last-run", "acme"].map(
  (name) => `config/${name}`,
);

export const PKI_ROWS: RowImporter = {
  understands: {
    pki: [
      ...SETTINGS,
      "config/key/",
      "config/issuer/",
      "urls",
      "role/",
      "cel/",
      "certs/",
      "revoked/",
      // The CRLs are signed anew here.
      "crls/",
      "crl",
      "delta-wal/",
      "unified-crls/",
      "unified-delta-wal/",
      // These outlive the source's own migration to issuers, and would bring back an issuer that it has deleted.
      "config/legacyMigrationBundleLog",
      "config/ca_bundle",
      "ca",
    ],
  },
  after: "secrets",
  copy: eachMount(WHAT, async (mount, context, tally) => {
    const { rows, path } = mount;
    if (rows.get("config/ca_bundle") !== undefined && rows.get("config/legacyMigrationBundleLog") === undefined) {
      tally.gap(WHAT, `${path}config/ca`, "the mount has no issuers yet: upgrade the source to Vault 1.11 or later");
    }
    await copyKeys(mount, context, tally);
    if (!context.plans) await proveCrls(mount, context, tally);
  }),
};

async function copyKeys(mount: SnapshotMount, context: RowContext, tally: Tally): Promise<void> {
  const { run, copier, plans } = context;
  const { source, target, gaps } = run;
  const rows = [...mount.rows.folder("config/key/").all()];
  const defaultId = mount.rows.get("config/keys")?.json().text("default");
  const hadDefault = plans || isSet((await get(target, `${mount.path}config/keys`))?.["default"]);
  const publicPart = async (api: PacedApi, id: string): Promise<unknown> =>
    (await get(api, `${mount.path}key/${id}`))?.["subject_key_id"];
  const here = new Set<unknown>();
  for (const id of plans ? [] : strings((await get(target, `${mount.path}keys`, "LIST"))?.["keys"]))
    here.add(await publicPart(target, id));
  const arrived = await follow(context, mount, {
    what: WHAT,
    folder: "key/",
    inTurn: true,
    wanted: new Map(rows.map((row) => [row.path, () => row.json().text("private_key")])),
    isMissing: async (id) => !here.has(await publicPart(source, id)),
    write: async (id, pem) => {
      const name = mount.rows.get(`config/key/${id}`)?.json().text("name");
      const { key_id } = await put(target, `${mount.path}keys/import`, {
        pem_bundle: pem,
        key_name: name,
        imported_id: id,
      });
      here.add(await publicPart(target, String(key_id)));
      if (id === defaultId && !hadDefault) await put(target, `${mount.path}config/keys`, { default: key_id });
    },
    // The key stays for as long as its issuer does.
    remove: async (id) =>
      (await target.call({ method: "DELETE", path: `${mount.path}key/${id}` }, [400])).status !== 400,
  });
  for (const name of takeListed(context, mount, "keys/")) {
    if (!rows.some((row) => row.path === name)) tally.gap(WHAT, `${mount.path}key/${name}`, NOT_IN_SNAPSHOT);
  }
  // An issuer signs as soon as its key is here, and a key that is not here is a gap of its own.
  for (const issuer of itemsIn(run, mount, "issuers/")) if (copier.found(issuer)) gaps.mended.add(issuer.path);
  if (plans) return tally.copied(WHAT, arrived.length);
  for (const id of arrived) {
    const path = `${mount.path}key/${id}`;
    await tally.attempt(WHAT, path, async () => {
      const there = await publicPart(source, id);
      if (there === undefined) tally.gap(WHAT, path, "the source does not show its public part");
      else if (here.has(there)) tally.proven(WHAT);
      else tally.gap(WHAT, path, "no key here has the source's public part");
    });
  }
}

/** A verifier prefers the CRL with the higher number, which must not call good what the source has revoked. */
async function proveCrls(mount: SnapshotMount, { run, copier }: RowContext, tally: Tally): Promise<void> {
  const revoked = new Set((await serialsOf(run.target, `${mount.path}certs/revoked`)).map(parseSerial));
  const listed = new Set<string>();
  for (const issuer of itemsIn(run, mount, "issuers/")) {
    const path = `${mount.path}issuer/${issuer.name}/crl`;
    if (!isSet(issuer.body["key_id"]) || !String(issuer.body["usage"]).includes("crl-signing")) continue;
    await tally.attempt("CRLs", path, async () => {
      const there = await crlAt(run.source, path);
      if (there === undefined) return;
      for (const { serial } of there.entries) listed.add(serial);
      const id = copier.found(issuer)?.id;
      const here = id === undefined ? undefined : await crlAt(run.target, `${mount.path}issuer/${id}/crl`);
      if (here !== undefined && here.number > there.number) tally.proven("CRLs");
      else tally.gap("CRLs", path, "the issuer signs none here whose number is above the source's");
    });
  }
  const stored = new Set(Array.from(mount.rows.folder("revoked/").all(), ({ path }) => parseSerial(path)));
  for (const serial of listed) {
    if (revoked.has(serial)) tally.proven("revocations");
    else if (run.gaps.mended.has(`${mount.path}cert/${serial}`)) tally.left("revocations", "their issuer is gone");
    // The comparison with a later snapshot tells whether a client has done so, or the end of a lease.
    else if (!stored.has(serial)) tally.left("revocations", "the source has made them since its snapshot");
    else
      tally.gap("revocations", `${mount.path}cert/${serial}`, "the source's CRL lists it, and it is not revoked here");
  }
}
