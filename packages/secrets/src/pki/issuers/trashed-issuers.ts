/** Issuers and keys in the trash. They return under their IDs, and are linked with what the mount has by then. */
import { type DeletedRows, nameTaken, type RestoreContext, type RowReader, type TrashRule } from "@strongroom/logical";
import { equalBytes } from "@strongroom/runtime";
import { isIssuedBy } from "@strongroom/x509";
import { republish } from "../revocation/crl-state.ts";
import { revocationOf } from "../revocation/revocation-row.ts";
import { ISSUERS, KEYS } from "./directory.ts";
import { linkIssuer, linkKey } from "./import.ts";
import { allIssuers, markRevoked, readIssuer, writeIssuer } from "./issuer-row.ts";
import { findKeyId, readKey } from "./key-row.ts";

/** Each of these gives a mount both an issuer and a key. */
const CREATE_BOTH = ["root/generate/internal", "issuers/generate/root/internal", "issuers/import/bundle", "config/ca"];

export const TRASHED_ISSUER: TrashRule = {
  createdAt: () => [...CREATE_BOTH, "issuers/import/cert", "intermediate/set-signed"],
  otherPaths: (storage, { issuer_ref = "" }) => pathsOf(storage, "issuer", issuer_ref),
  restore,
};

export const TRASHED_KEY: TrashRule = {
  createdAt: () => [...CREATE_BOTH, "keys/generate/internal", "keys/import", "intermediate/generate/internal"],
  otherPaths: (storage, { key_ref = "" }) => pathsOf(storage, "key", key_ref),
  restore,
};

export const TRASHED_ROOT: TrashRule = { noun: "issuers and keys", createdAt: () => CREATE_BOTH, restore };

function pathsOf(storage: RowReader, noun: "issuer" | "key", reference: string): readonly string[] {
  const names = (noun === "issuer" ? ISSUERS : KEYS).names(storage, reference);
  return names.map((name) => `${noun}/${name[`${noun}_ref`]}`);
}

async function restore(context: RestoreContext, deleted: DeletedRows): Promise<readonly string[]> {
  const { storage } = context;
  const warnings: string[] = [];
  for (const entry of KEYS.removedBy(deleted)) {
    const { spki } = readKey(deleted, entry.id);
    if ((await findKeyId(storage, spki)) !== undefined) throw nameTaken(`the private key of ${entry.name || entry.id}`);
    warnings.push(...KEYS.restore(storage, deleted, entry));
    deleted.putBack((path) => path === KEYS.rowPath(entry.id));
    linkKey(storage, entry.id, spki);
  }
  for (const entry of ISSUERS.removedBy(deleted)) {
    const issuer = readIssuer(deleted, entry.id);
    const name = entry.name || entry.id;
    if (allIssuers(storage).some(({ der }) => equalBytes(der, issuer.der)))
      throw nameTaken(`the certificate of ${name}`);
    const keyId = (await findKeyId(storage, issuer.parts.spki)) ?? "";
    warnings.push(...ISSUERS.restore(storage, deleted, entry));
    writeIssuer(storage, { ...issuer, keyId });
    if (keyId === "" && issuer.keyId !== "")
      warnings.push(`The issuer ${name} cannot sign until key/${issuer.keyId} is restored too.`);
    warnings.push(...relink(context, entry.id));
    await storage.pacer.step();
  }
  return warnings;
}

/** Its parent or its children may have arrived meanwhile, and its certificate may have been revoked. Returns warnings. */
function relink(context: RestoreContext, id: string): readonly string[] {
  const { storage } = context;
  const [own, all] = [readIssuer(storage, id), allIssuers(storage)];
  const parent = own.signedBy === "" ? all.find(({ parts }) => isIssuedBy(own.der, parts)) : undefined;
  if (parent !== undefined) linkIssuer(storage, own, parent.authority);
  for (const child of all.filter((other) => other.signedBy === "" && isIssuedBy(other.der, own.parts)))
    linkIssuer(storage, child, own.authority);
  republish(context, own.authority);
  const issuer = readIssuer(storage, id);
  const revocation = revocationOf(storage, { serial: issuer.serial, authority: issuer.signedBy });
  if (revocation === undefined || issuer.revokedMs !== undefined) return [];
  markRevoked(storage, issuer, revocation.revokedMs);
  return [`The certificate of the issuer ${id} was revoked meanwhile, so it issues no certificates.`];
}
