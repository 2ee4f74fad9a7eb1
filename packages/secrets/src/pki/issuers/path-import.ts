/** The endpoints that import CA certificates, with or without their keys. */
import {
  definePath,
  type FieldSchema,
  invalid,
  type LogicalResponse,
  type PathDefinition,
  publicPem,
  type RequestContext,
  readPemField,
} from "@strongroom/logical";
import { IMPORTED_ID, importedId } from "@strongroom/logical/bridge";
import { parseCertificate, privateKeyOf } from "@strongroom/x509";
import { ISSUERS, MAX_ENTRIES } from "./directory.ts";
import { followLatest, type Imported, importIssuer, importKey } from "./import.ts";
import { readIssuer } from "./issuer-row.ts";

const ENDPOINTS = [
  { pattern: "config/ca", field: "pem_bundle", takesKeys: true },
  { pattern: "issuers/import/bundle", field: "pem_bundle", takesKeys: true },
  { pattern: "issuers/import/cert", field: "pem_bundle", takesKeys: false },
  { pattern: "intermediate/set-signed", field: "certificate", takesKeys: false },
];

export const importPaths: readonly PathDefinition[] = ENDPOINTS.map((endpoint) => {
  const { pattern, field, takesKeys } = endpoint;
  const contents = takesKeys ? "CA certificates and unencrypted private keys" : "CA certificates";
  return definePath<Readonly<Record<string, FieldSchema & { readonly type: "string" }>>>({
    pattern,
    effect: { class: "key", sameAs: "issuers/import/bundle" },
    fields: {
      [field]: {
        type: "string",
        secret: publicPem,
        size: "large",
        description: `${contents} in PEM, in any order.`,
        default: "",
      },
      ...(pattern === "issuers/import/cert" && { imported_id: IMPORTED_ID }),
    },
    operations: {
      update: {
        summary: `Import ${contents}.`,
        handler: (context, _request, fields) =>
          importBundle(context, fields.get(field) ?? "", endpoint, fields.get("imported_id")),
      },
    },
    synopsis: `Imports ${contents}.`,
    description: "Each certificate becomes an issuer and is linked to its key. If one is refused, nothing is imported.",
  });
});

async function importBundle(
  context: RequestContext,
  pem: string,
  { field, takesKeys }: (typeof ENDPOINTS)[number],
  givenId: string | undefined,
): Promise<LogicalResponse> {
  const blocks = readPemField(field, pem, ["certificate", "private key"]);
  if (blocks.length > MAX_ENTRIES) throw invalid(`a bundle has at most ${MAX_ENTRIES} PEM blocks`);
  const keys: Imported[] = [];
  const issuers: Imported[] = [];
  for (const block of blocks) {
    if (block.kind === "certificate") {
      const id = importedId(givenId, (each) => ISSUERS.find(context.storage, each) !== undefined);
      issuers.push(await importIssuer(context, await parseCertificate(block.der), { ...(id && { id }) }));
    } else {
      if (!takesKeys) throw invalid("this path imports only certificates: send a private key to issuers/import/bundle");
      keys.push(await importKey(context, privateKeyOf(block)));
    }
    await context.storage.pacer.step();
  }
  if (keys.length + issuers.length === 0) throw invalid("no certificate or private key found in the PEM data");
  const data = {
    imported_issuers: idsOf(issuers, false),
    imported_keys: idsOf(keys, false),
    existing_issuers: idsOf(issuers, true),
    existing_keys: idsOf(keys, true),
    mapping: new Map(issuers.map(({ id }) => [id, readIssuer(context.storage, id).keyId])),
  };
  return { kind: "data", data, warnings: followLatest(context, data.imported_issuers ?? []) };
}

/** Null if there are none, as in Vault. */
function idsOf(all: readonly Imported[], existed: boolean): string[] | null {
  const ids = all.filter((one) => one.existed === existed).map(({ id }) => id);
  return ids.length === 0 ? null : ids;
}
