/** Asks the server whether a certificate or a secret ID has ended early. No stream reports that. */
import { X509Certificate } from "node:crypto";
import { type ApiRequest, isInvalidToken, isRetryable, type JsonObject, replyOf } from "@strongroom/client/http";
import { parseCertificate } from "./certificates.ts";
import type { Surroundings } from "./surroundings.ts";
import type { Certificate, Secret } from "./types.ts";

/** `unverified` is the reason why the server cannot be asked, or does not tell. */
export type Standing = "valid" | "withdrawn" | { readonly unverified: string };

interface Checked {
  readonly secret?: Secret | undefined;
  readonly certificate?: Certificate | undefined;
}

const VERBS = ["issue", "sign", "sign-verbatim"];

export function canBeWithdrawn({ secret, certificate }: Checked): boolean {
  return certificate !== undefined || typeof secret?.data["secret_id_accessor"] === "string";
}

/** `path` has issued the credential. Throws `CallError` if the cluster is unavailable. */
export async function standingOf(around: Surroundings, path: string, checked: Checked): Promise<Standing> {
  if (!canBeWithdrawn(checked)) return "valid";
  const { secret, certificate } = checked;
  try {
    if (certificate !== undefined) return await certificateStanding(around, path, certificate);
    return await secretIdStanding(around, path, secret?.data ?? {});
  } catch (error) {
    const status = replyOf(error)?.status ?? 500;
    if (status >= 500 || isRetryable(error) || isInvalidToken(error)) throw error;
    const asked = certificate === undefined ? `a write to ${lookupPathOf(path)}` : "a question about the certificate";
    return { unverified: `the server has refused ${asked} with status ${status}` };
  }
}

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

/** These paths need no rule in a policy. */
async function certificateStanding(
  around: Surroundings,
  path: string,
  { certificate }: Certificate,
): Promise<Standing> {
  const mount = issuingMountOf(path);
  const leaf = parseCertificate(certificate);
  if (mount === undefined || leaf === undefined) return { unverified: `${path} issues no leaf certificates` };
  const read = (below: string, query = {}): Promise<JsonObject | undefined> =>
    dataOf(around, { method: "GET", path: `${mount}/${below}`, query });
  const serial = leaf.serialNumber.toLowerCase().match(/../g) ?? [];
  const stored = await read(`cert/${serial.join("-")}`);
  if (Number(stored?.["revocation_time"]) > 0) return "withdrawn";
  const issuers = ((await read("issuers", { list: "true" }))?.["key_info"] ?? {}) as Record<string, JsonObject>;
  const isSignedByOne = async ({ isRevoked }: { readonly isRevoked: boolean }): Promise<boolean> => {
    for (const [id, { revoked = false }] of Object.entries(issuers)) {
      const pem = revoked === isRevoked ? (await read(`issuer/${id}/json`))?.["certificate"] : undefined;
      if (typeof pem === "string" && leaf.verify(new X509Certificate(pem).publicKey)) return true;
    }
    return false;
  };
  if (stored !== undefined && !(await isSignedByOne({ isRevoked: true }))) return "valid";
  // A role with no_store leaves no record, and a revoked issuer may have a successor with its key.
  return (await isSignedByOne({ isRevoked: false })) ? "valid" : "withdrawn";
}

async function secretIdStanding(around: Surroundings, path: string, data: JsonObject): Promise<Standing> {
  // Its replacement would be the very ID that was destroyed.
  if (!path.endsWith("/secret-id")) return { unverified: "the template has chosen the secret ID" };
  // A used one looks like a destroyed one. Its replacement would restart the application, which would use that one too.
  if (data["secret_id_num_uses"] !== 0) return { unverified: "the secret ID has a limited number of uses" };
  if (around.session.hasLimitedUses) return { unverified: "a lookup would spend one of the token's uses" };
  const asked = { secret_id_accessor: String(data["secret_id_accessor"]) };
  const found = await dataOf(around, { method: "POST", path: lookupPathOf(path), data: asked });
  return found === undefined ? "withdrawn" : "valid";
}

function lookupPathOf(secretIdPath: string): string {
  return `${secretIdPath}-accessor/lookup`;
}

/** Undefined for status 404. */
async function dataOf({ session }: Surroundings, request: ApiRequest): Promise<JsonObject | undefined> {
  try {
    return ((await session.call(request)).body["data"] ?? {}) as JsonObject;
  } catch (error) {
    if (replyOf(error)?.status === 404) return undefined;
    throw error;
  }
}
