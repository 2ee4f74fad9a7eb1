/** The list of issuers, and their certificates and chains, without a token. */
import { definePath, PAGE_FIELDS, type PathDefinition, pageOf, type RowReader } from "@strongroom/logical";
import { withColons } from "@strongroom/x509";
import { authorityKeyIdOf, certReply, download, MEDIA_TYPE, publicPath } from "../downloads.ts";
import { detailedList } from "../paging.ts";
import { ISSUERS } from "./directory.ts";
import { chainOf, findIssuer, ISSUER_REF, type Issuer, readIssuer, requireIssuer } from "./issuer-row.ts";
import { publicData } from "./path-issuer.ts";

const pathIssuers = definePath({
  pattern: "issuers",
  access: "login",
  fields: PAGE_FIELDS,
  operations: {
    list: {
      summary: "List the issuers.",
      handler({ storage }, _request, fields) {
        const { defaultId } = ISSUERS.read(storage);
        const info = ISSUERS.page(storage, pageOf(fields)).map(({ id, name }) => {
          const { keyId, serial, revokedMs } = readIssuer(storage, id);
          const item = {
            issuer_name: name,
            is_default: id === defaultId,
            key_id: keyId,
            serial_number: withColons(serial),
          };
          return [id, { ...item, ...(revokedMs !== undefined && { revoked: true }) }] as const;
        });
        return detailedList(new Map(info));
      },
    },
  },
  synopsis: "Lists the issuers.",
  description: "No token is needed.",
});

export const caPaths: readonly PathDefinition[] = [
  pathIssuers,
  ...["ca", "cert/ca/raw"].flatMap((pattern) => [
    publicPath({ pattern, noun: "the default issuer in DER", fields: {} }, ({ storage }) =>
      download(MEDIA_TYPE.certificate, findIssuer(storage, "default")?.der),
    ),
    publicPath({ pattern: `${pattern}/pem`, noun: "the default issuer in PEM", fields: {} }, ({ storage }) =>
      download(MEDIA_TYPE.certificatePem, findIssuer(storage, "default")?.pem),
    ),
  ]),
  publicPath({ pattern: "cert/ca", noun: "the default issuer in JSON", fields: {} }, ({ storage }) => {
    const { pem, der } = requireIssuer(storage, "default");
    return certReply(pem, authorityKeyIdOf(der));
  }),
  publicPath({ pattern: "ca_chain", noun: "the default issuer's chain in PEM", fields: {} }, ({ storage }) => {
    const issuer = findIssuer(storage, "default");
    return download(MEDIA_TYPE.certificate, issuer && chainPem(storage, issuer));
  }),
  publicPath({ pattern: "cert/ca_chain", noun: "the default issuer's chain in JSON", fields: {} }, ({ storage }) => {
    const issuer = requireIssuer(storage, "default");
    const ca_chain = chainPem(storage, issuer);
    return certReply(ca_chain, { ca_chain, ...authorityKeyIdOf(issuer.der) });
  }),
  ...["json", "pem", "der"].map(issuerPath),
];

function issuerPath(format: string): PathDefinition {
  const path = {
    pattern: `issuer/:issuer_ref/${format}`,
    noun: `an issuer in ${format.toUpperCase()}`,
    fields: { issuer_ref: ISSUER_REF },
  };
  return publicPath(path, ({ storage }, _request, fields) => {
    const { id, name } = ISSUERS.require(storage, fields.get("issuer_ref"), "legacy_refusal");
    const issuer = readIssuer(storage, id);
    if (format === "json") return { kind: "data", data: publicData(storage, issuer, name) };
    return format === "pem"
      ? download(MEDIA_TYPE.certificatePem, `${issuer.pem}\n`)
      : download(MEDIA_TYPE.certificate, issuer.der);
  });
}

function chainPem(storage: RowReader, issuer: Issuer): string {
  return chainOf(storage, issuer)
    .map(({ pem }) => pem)
    .join("\n");
}
