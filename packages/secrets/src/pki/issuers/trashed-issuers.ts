/** Issuers and keys in the trash. They return under their IDs, and are linked with what the mount has by then. */
import {
  type DeletedRows,
  flatMapPaced,
  type LogicalStorage,
  nameTaken,
  type RestoreContext,
  type RowReader,
  type TrashRule,
} from "@strongroom/logical";
import { equalBytes, toHex } from "@strongroom/runtime";
import { isIssuedBy } from "@strongroom/x509";
import { republish } from "../revocation/crl-state.ts";
import { revocationOf } from "../revocation/revocation-row.ts";
import { ISSUERS, KEYS } from "./directory.ts";
import { linkIssuer, linkKey } from "./import.ts";
import { allIssuers, type Issuer, markRevoked, readIssuer, writeIssuer } from "./issuer-row.ts";
import { readKey } from "./key-row.ts";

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
  const keyIds = await keyIdsOf(storage);
  const warnings: string[] = [];
  for (const entry of KEYS.removedBy(deleted)) {
    const { spki } = readKey(deleted, entry.id);
    if (keyIds.has(toHex(spki))) throw nameTaken(`the private key of ${entry.name || entry.id}`);
    warnings.push(...KEYS.restore(storage, deleted, entry));
    deleted.putBack((path) => path === KEYS.rowPath(entry.id));
    keyIds.set(toHex(spki), entry.id);
    linkKey(storage, entry.id, spki);
    await storage.pacer.step();
  }
  const [others, removed] = [allIssuers(storage), ISSUERS.removedBy(deleted)];
  for (const entry of removed) {
    const issuer = readIssuer(deleted, entry.id);
    const name = entry.name || entry.id;
    if (others.some(({ der }) => equalBytes(der, issuer.der))) throw nameTaken(`the certificate of ${name}`);
    const keyId = keyIds.get(toHex(issuer.parts.spki)) ?? "";
    warnings.push(...ISSUERS.restore(storage, deleted, entry));
    writeIssuer(storage, { ...issuer, keyId });
    if (keyId === "" && issuer.keyId !== "")
      warnings.push(`The issuer ${name} cannot sign until key/${issuer.keyId} is restored too.`);
    await storage.pacer.step();
  }
  await linkParents(storage);
  for (const { id } of removed) {
    const issuer = readIssuer(storage, id);
    republish(context, issuer.authority);
    warnings.push(...applyRevocation(storage, issuer));
    await storage.pacer.step();
  }
  return warnings;
}

/** Returns the IDs of the keys, by their public key in hexadecimal. */
async function keyIdsOf(storage: LogicalStorage): Promise<Map<string, string>> {
  const { entries } = KEYS.read(storage);
  return new Map(
    await flatMapPaced(storage.pacer, entries, ({ id }) => [[toHex(readKey(storage, id).spki), id] as const]),
  );
}

/** The parent or the children of an issuer may have arrived while it was in the trash. */
async function linkParents(storage: LogicalStorage): Promise<void> {
  const all = allIssuers(storage);
  for (const issuer of all.filter(({ signedBy }) => signedBy === "")) {
    const parent = all.find(({ parts }) => isIssuedBy(issuer.der, parts));
    if (parent !== undefined) linkIssuer(storage, issuer, parent.authority);
    await storage.pacer.step();
  }
}

/** Its certificate may have been revoked meanwhile, like any other. Returns warnings. */
function applyRevocation(storage: LogicalStorage, issuer: Issuer): readonly string[] {
  const revocation = revocationOf(storage, { serial: issuer.serial, authority: issuer.signedBy });
  if (revocation === undefined || issuer.revokedMs !== undefined) return [];
  markRevoked(storage, issuer, revocation.revokedMs);
  return [`The certificate of the issuer ${issuer.id} was revoked meanwhile, so it issues no certificates.`];
}
