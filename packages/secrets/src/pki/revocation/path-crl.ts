/** The CRLs of the default issuer and of each issuer, without a token, and their rotation. */
import {
  definePath,
  type LogicalRequest,
  type LogicalResponse,
  type PathDefinition,
  refused,
} from "@strongroom/logical";
import { certReply, download, MEDIA_TYPE, publicPath } from "../downloads.ts";
import { findIssuer, ISSUER_REF, requireIssuer } from "../issuers/issuer-row.ts";
import { rotateCrls } from "./crl-rotation.ts";
import type { CrlKind } from "./crl-state.ts";
import type { SignedCrl, SignedCrls } from "./signed-crls.ts";

type Format = "DER" | "PEM" | "JSON";

export function crlPaths(crls: SignedCrls): PathDefinition[] {
  return (["complete", "delta"] as const).flatMap((kind) => {
    const path = kind === "delta" ? "crl/delta" : "crl";
    return [
      defaultCrlPath(crls, kind, path, "DER"),
      defaultCrlPath(crls, kind, `${path}/pem`, "PEM"),
      defaultCrlPath(crls, kind, kind === "delta" ? "cert/delta-crl" : "cert/crl", "JSON"),
      issuerCrlPath(crls, kind, `${path}/der`, "DER"),
      issuerCrlPath(crls, kind, `${path}/pem`, "PEM"),
      issuerCrlPath(crls, kind, path, "JSON"),
      rotatePath(kind),
    ];
  });
}

function defaultCrlPath(crls: SignedCrls, kind: CrlKind, pattern: string, format: Format): PathDefinition {
  return publicPath(
    { pattern, noun: `the default issuer's ${kind} CRL in ${format}`, fields: {} },
    async (context, request) => {
      const issuer = (format === "JSON" ? requireIssuer : findIssuer)(context.storage, "default");
      const crl = issuer && (await crls.get(context, issuer, kind));
      if (crl === undefined) return { kind: format === "JSON" ? "not-found" : "empty" };
      if (isUnmodified(request, crl)) return NOT_MODIFIED;
      if (format === "DER") return download(MEDIA_TYPE.crl, crl.der);
      return format === "PEM" ? download(MEDIA_TYPE.crlPem, crl.pem().trimEnd()) : certReply(crl.pem().trimEnd());
    },
  );
}

function issuerCrlPath(crls: SignedCrls, kind: CrlKind, ending: string, format: Format): PathDefinition {
  const path = {
    pattern: `issuer/:issuer_ref/${ending}`,
    noun: `an issuer's ${kind} CRL in ${format}`,
    fields: { issuer_ref: ISSUER_REF },
  };
  return publicPath(path, async (context, request, fields) => {
    const issuer = requireIssuer(context.storage, fields.get("issuer_ref"));
    const crl = await crls.get(context, issuer, kind);
    if (crl === undefined)
      throw refused(`unable to find CRL for issuer ${issuer.id}: it lacks its key or the usage crl-signing`);
    if (isUnmodified(request, crl)) return NOT_MODIFIED;
    if (format === "DER") return download(MEDIA_TYPE.crl, crl.der);
    return format === "PEM" ? download(MEDIA_TYPE.crlPem, crl.pem()) : { kind: "data", data: { crl: crl.pem() } };
  });
}

function rotatePath(kind: CrlKind): PathDefinition {
  return definePath({
    pattern: kind === "delta" ? "crl/rotate-delta" : "crl/rotate",
    effect: "session",
    fields: {},
    operations: {
      read: {
        summary: `Publish a new ${kind} CRL for each issuer.`,
        handler: () => ({
          kind: "effect",
          async run(work) {
            await rotateCrls(work, kind);
            return { kind: "data", data: { success: true } };
          },
        }),
      },
    },
    synopsis: `Rotates the ${kind} CRLs.`,
    description: "They get a new number and lifetime, and cover all revocations so far.",
  });
}

export const pathAdvanceCrls: PathDefinition = definePath({
  pattern: "crl/advance",
  effect: { class: "setting", sharesRows: "it marks the CRLs for publication", isLocal: true },
  fields: {},
  operations: {
    update: {
      summary: "Publish CRLs with numbers above those of an earlier server.",
      handler: () => ({
        kind: "effect",
        async run(work) {
          await rotateCrls(work, "complete", { advances: true });
          return { kind: "empty" };
        },
      }),
    },
  },
  synopsis: "Raises the numbers of the CRLs.",
  description:
    "The numbers continue at the current time in milliseconds. After an import or a restore, verifiers then prefer these CRLs to the ones that they have.",
});

const NOT_MODIFIED: LogicalResponse = { kind: "raw", status: 304, body: new Uint8Array(0) };

/** The header arrives only if the mount is tuned to pass it on. */
function isUnmodified({ headers }: LogicalRequest, { thisUpdateMs }: SignedCrl): boolean {
  return thisUpdateMs < Date.parse(headers?.get("if-modified-since")?.[0] ?? "");
}
