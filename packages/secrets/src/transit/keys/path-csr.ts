/** `keys/:name/csr`: a certificate signing request for a key (PKCS #10, RFC 2986). */
import { createPublicKey } from "node:crypto";
import { definePath, invalid, type PathDefinition, readPemField, refused } from "@strongroom/logical";
import { element, elementsOf } from "@strongroom/runtime";
import { algorithmFor, algorithmNamed, DER_TAG, EXPLICIT, type Signer, signedRequest } from "@strongroom/x509";
import { toPem } from "@strongroom/x509/pem";
import { NAME, nameOf } from "../fields.ts";
import { readVersion, requireUsable } from "./key-rows.ts";
import { firstVersion } from "./key-settings.ts";
import { isSeeded, type KeyType, supportsSigning } from "./key-types.ts";
import { algorithmIdentifier } from "./seeded-key.ts";

/** What a request says besides its key: the subject's name and the attributes, each as an element. */
interface Template {
  readonly subject: Uint8Array;
  readonly attributes: Uint8Array;
}

const EMPTY: Template = { subject: element(DER_TAG.sequence), attributes: element(EXPLICIT) };

export const pathCsr: PathDefinition = definePath({
  pattern: "keys/:name/csr",
  effect: "none",
  fields: {
    name: NAME,
    csr: {
      type: "string",
      size: "large",
      description: "A request in PEM, whose subject and attributes are used.",
      default: "",
    },
    version: { type: "int", description: "The version of the key; 0 for the latest.", default: 0 },
  },
  operations: {
    update: {
      summary: "Create a certificate signing request.",
      handler: ({ storage }, _request, fields) => {
        const name = nameOf(fields);
        const settings = requireUsable(storage, name, `key with provided name '${name}' not found`);
        const { type } = settings;
        if (!supportsSigning(type)) throw refused(`key type '${type.name}' does not support signing`);
        const template = templateOf(fields.get("csr"));
        const version = fields.get("version") || settings.latestVersion;
        if (version < firstVersion(settings) || version > settings.latestVersion) {
          throw refused("could not create the csr: no such key version");
        }
        const key = readVersion(storage, name, version);
        if (settings.derived || !key.hasSecret)
          throw refused("could not create the csr: the key does not sign by itself");
        const spki = createPublicKey(key.privateObject).export({ format: "der", type: "spki" });
        const signer = { key: key.privateObject, algorithm: signatureAlgorithm(type) };
        const csr = toPem("CERTIFICATE REQUEST", signedRequest({ ...template, spki }, signer));
        return { kind: "data", data: { csr, name, type: type.name } };
      },
    },
  },
  synopsis: "Creates certificate signing requests.",
  description: "A certificate authority can sign the request. set-certificate stores its certificate with the key.",
});

function templateOf(pem: string): Template {
  if (pem === "") return EMPTY;
  const [block] = readPemField("csr", pem, ["request"], ["private key"]);
  const [request] = elementsOf(block?.der ?? new Uint8Array(0)) ?? [];
  const [info] = elementsOf(request?.contents ?? new Uint8Array(0)) ?? [];
  const [, subject, , attributes] = elementsOf(info?.contents ?? new Uint8Array(0)) ?? [];
  if (subject?.tag !== DER_TAG.sequence) throw invalid("could not decode PEM CSR");
  return {
    subject: subject.bytes,
    attributes: attributes?.tag === EXPLICIT ? attributes.bytes : EMPTY.attributes,
  };
}

function signatureAlgorithm(type: KeyType): Signer["algorithm"] {
  if (isSeeded(type)) return { hash: null, pss: false, identifier: algorithmIdentifier(type.identifier) };
  if (type.family !== "ecdsa") return algorithmNamed("SHA256WithRSA");
  return algorithmFor({ type: "ec", bits: Number(type.curve.slice("P-".length)) });
}
