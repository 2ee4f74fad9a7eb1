/** `keys/:name/set-certificate`: stores the certificate of a key, with those of its issuers. */
import { X509Certificate } from "node:crypto";
import {
  definePath,
  invalid,
  type LogicalError,
  type PathDefinition,
  readPemField,
  refused,
} from "@strongroom/logical";
import { NAME, nameOf } from "../fields.ts";
import { chainText } from "./key-reply.ts";
import { readPublicVersions, readVersion, requireSettings, writePublicVersions } from "./key-rows.ts";
import { supportsSigning } from "./key-types.ts";

const MAX_CERTIFICATES = 10;

export const pathSetCertificate: PathDefinition = definePath({
  pattern: "keys/:name/set-certificate",
  effect: { class: "setting", also: "keys/:name" },
  fields: {
    name: NAME,
    certificate_chain: {
      type: "string",
      size: "large",
      description: "Certificates in PEM: the key's own, then each one's issuer.",
      default: "",
    },
    version: { type: "int", description: "The version of the key; 0 for the latest.", default: 0 },
  },
  operations: {
    update: {
      summary: "Store the certificate chain of a version.",
      handler: ({ storage }, _request, fields) => {
        const name = nameOf(fields);
        const settings = requireSettings(storage, name, `key with provided name '${name}' not found`);
        const { type } = settings;
        if (!supportsSigning(type)) throw refused(`key type '${type.name}' does not support signing`);
        const chain = certificatesOf(fields.get("certificate_chain"));
        const wanted = fields.get("version") || settings.latestVersion;
        const versions = readPublicVersions(storage, name);
        if (!versions.some(({ version }) => version === wanted)) throw refused("no such key version");
        checkChain(chain, readVersion(storage, name, wanted).publicObject.export({ format: "der", type: "spki" }));
        const certificates = chain.map(({ raw }) => raw.toString("base64"));
        writePublicVersions(
          storage,
          name,
          versions.map((shown) => (shown.version === wanted ? { ...shown, certificates } : shown)),
        );
        return {
          kind: "data",
          data: { certificate_chain: `${chainText(certificates)}\n`, name, type: type.name },
        };
      },
    },
  },
  synopsis: "Stores the certificates of a key.",
  description: "They are shown with the key, and export returns them.",
});

function certificatesOf(text: string): readonly X509Certificate[] {
  const blocks = readPemField("could not decode a PEM block in the certificate chain", text, ["certificate"]);
  if (blocks.length === 0) {
    throw invalid("provided certificate chain did not contain any valid PEM encoded certificate");
  }
  if (blocks.length > MAX_CERTIFICATES) throw invalid(`a chain has at most ${MAX_CERTIFICATES} certificates`);
  try {
    return blocks.map(({ der }) => new X509Certificate(der));
  } catch (cause) {
    throw invalid("the chain holds a block that is no certificate", cause);
  }
}

function checkChain(chain: readonly X509Certificate[], publicKey: Buffer): void {
  const refuse = (message: string): LogicalError => refused(`failed to persist certificate chain: ${message}`);
  const [own] = chain;
  if (own === undefined || own.ca) throw refuse("certificate in the first element is not a valid leaf certificate");
  if (!own.publicKey.export({ format: "der", type: "spki" }).equals(publicKey)) {
    throw refuse("the first certificate is for another public key");
  }
  for (const [i, certificate] of chain.entries()) {
    const issuer = chain[i + 1];
    if (issuer !== undefined && !(certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey))) {
      throw refuse(`certificate ${i + 2} is not the issuer of certificate ${i + 1}`);
    }
  }
}
