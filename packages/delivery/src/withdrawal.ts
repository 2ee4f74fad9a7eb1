/** Asks a PKI mount whether a certificate is revoked, or is not its own. These paths need no rule in a policy. */
import { X509Certificate } from "node:crypto";
import { isRetryable, type JsonObject, replyOf } from "@strongroom/client/http";
import { parseCertificate } from "./certificates.ts";
import type { Surroundings } from "./surroundings.ts";
import type { Certificate } from "./types.ts";

const VERBS = ["issue", "sign", "sign-verbatim"];

/** The mount of a path that issues leaf certificates, such as `pki` for `pki/issuer/a/sign/web`. */
export function issuingMountOf(path: string): string | undefined {
  const segments = path.split("/");
  const verb = VERBS.includes(segments.at(-2) ?? "") ? -2 : -1;
  if (!VERBS.includes(segments.at(verb) ?? "")) return undefined;
  const before = segments.slice(0, verb);
  const own =
    before.length > 2 && before.at(-2) === "issuer" ? 2 : Number(before.length > 1 && before.at(-1) === "cel");
  return before.slice(0, before.length - own).join("/") || undefined;
}

/** False also if the server refuses to tell. Throws `CallError` if the cluster is unavailable. */
export async function isWithdrawn(around: Surroundings, path: string, { certificate }: Certificate): Promise<boolean> {
  const mount = issuingMountOf(path);
  const leaf = parseCertificate(certificate);
  if (mount === undefined || leaf === undefined) return false;
  const read = async (below: string, query = {}): Promise<JsonObject | undefined> => {
    try {
      const { body } = await around.session.call({ method: "GET", path: `${mount}/${below}`, query });
      return (body["data"] ?? {}) as JsonObject;
    } catch (error) {
      if (replyOf(error)?.status === 404) return undefined;
      throw error;
    }
  };
  try {
    const serial = leaf.serialNumber.toLowerCase().match(/../g) ?? [];
    const stored = await read(`cert/${serial.join("-")}`);
    if (stored !== undefined) return Number(stored["revocation_time"]) > 0;
    // A role with no_store leaves no record, so the signature must tell.
    const ids = (await read("issuers", { list: "true" }))?.["keys"];
    for (const id of Array.isArray(ids) ? ids : []) {
      const pem = (await read(`issuer/${String(id)}/json`))?.["certificate"];
      if (typeof pem === "string" && leaf.verify(new X509Certificate(pem).publicKey)) return false;
    }
    return true;
  } catch (error) {
    if (isRetryable(error)) throw error;
    return false;
  }
}
