/** `crls/:name`: stores, shows and deletes revocation lists. */
import {
  definePath,
  type Fields,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  publicAddress,
  refused,
} from "@strongroom/logical";
import { parseHttpUrl } from "@strongroom/logical/http";
import { utf8 } from "@strongroom/runtime";
import { nameOf } from "../common/names.ts";
import { authoritiesOf, fetchCrl } from "./crl-fetch.ts";
import { ANY_ISSUER, CRLS, type CrlRow } from "./crl-row.ts";
import { parseCrl } from "./crl-text.ts";

const FIELDS = {
  name: { type: "string", description: "The list's name; case-insensitive." },
  crl: { type: "string", size: "body", description: "The list in PEM, or its DER in base64.", default: "" },
  url: {
    type: "string",
    secret: publicAddress,
    description: "Where the list is loaded from, now and every five minutes.",
    default: "",
  },
  serials: {
    type: "comma-string-slice",
    description: "In place of crl: decimal serial numbers, which are refused whoever has issued them.",
  },
} as const;

export const pathCrls: PathDefinition = definePath({
  pattern: "crls/:name",
  object: { noun: "revocation list", list: "crls" },
  effect: "access",
  rewrite: "never",
  caseless: true,
  fields: FIELDS,
  operations: {
    read: {
      summary: "Show the serial numbers of a list.",
      handler: ({ storage }, _request, fields) => {
        const name = crlName(fields);
        const crl = CRLS.read(storage, name);
        if (crl === undefined) throw refused(`no such CRL ${name}`);
        const serials = new Map(crl.serials.map((serial) => [serial, {}]));
        return { kind: "data", data: { cdp: crl.url === "" ? null : { url: crl.url }, serials } };
      },
    },
    update: {
      summary: "Store a list.",
      longestMs: OUTSIDE_LIMIT_MS,
      prepare: async ({ storage, signal }, _request, fields): Promise<CrlRow> => {
        const [crl, url] = [fields.get("crl"), fields.get("url")];
        const serials = fields.get("serials");
        if (serials !== undefined && crl === "" && url === "") {
          if (!serials.every((serial) => /^(?:0|[1-9]\d{0,79})$/.test(serial)))
            throw refused("'serials' must be decimal numbers");
          return { issuerName: ANY_ISSUER, issuedMs: 0, scope: "", serials, url };
        }
        if (serials?.length) throw refused("'serials' takes the place of 'crl' and 'url'");
        if ((crl === "") === (url === "")) throw refused("exactly one of 'crl' or 'url' must be provided");
        if (url === "") return { ...parseCrl(utf8(crl)).crl, url };
        if (parseHttpUrl(url) === undefined) throw refused("'url' must be an http or https URL");
        return fetchCrl(url, await authoritiesOf(storage), signal);
      },
      handler: ({ storage, prepared }, _request, fields) => {
        CRLS.write(storage, crlName(fields), prepared as CrlRow);
        return { kind: "empty" };
      },
    },
    delete: CRLS.deleteOperation("Delete a list.", crlName),
  },
  synopsis: "Manage a revocation list.",
  description: "A list applies to all roles until it is replaced or deleted, also after its nextUpdate.",
});

function crlName(fields: Fields<typeof FIELDS>): string {
  return nameOf(fields.get("name"), "CRL name");
}
