/** Takes back what a write has issued without a lease, for a consumer that has not used it. */
import { type ApiRequest, CallError, type JsonObject, parseObject } from "@strongroom/client/http";
import { parseCertificate } from "./certificates.ts";
import type { Delivery } from "./delivery.ts";
import type { Write } from "./types.ts";
import { issuingMountOf } from "./withdrawal.ts";

/** What stays of a write. */
export type Leftover =
  /** No request takes the write back. It may also have left nothing, as an encryption does. */
  | { readonly kind: "write" }
  /** The request that revokes it has failed. `id` is an accessor or a serial number. */
  | { readonly kind: "secret ID" | "certificate"; readonly id: string; readonly error: CallError };

interface Revocation extends Pick<ApiRequest, "path" | "data"> {
  readonly kind: "secret ID" | "certificate";
  readonly id: string;
}

/** Returns undefined if the write was taken back, or if it has a lease, which `close` revokes. */
export async function undoWrite(delivery: Delivery, write: Write): Promise<Leftover | undefined> {
  if (isLeased(write)) return undefined;
  const revocation = revocationOf(write);
  if (revocation === undefined) return { kind: "write" };
  const { kind, id, ...request } = revocation;
  try {
    await delivery.call({ method: "PUT", ...request });
    return undefined;
  } catch (error) {
    if (!(error instanceof CallError)) throw error;
    return { kind, id, error };
  }
}

/** A batch token has no accessor, and cannot be revoked. */
function isLeased({ secret }: Write): boolean {
  const { auth } = parseObject(secret.json) ?? {};
  return secret.leaseId !== "" || Boolean((auth as JsonObject | null | undefined)?.["accessor"]);
}

function revocationOf({ path, secret }: Write): Revocation | undefined {
  const { secret_id_accessor: accessor, secret_id: secretId, serial_number: serial, certificate } = secret.data;
  if (typeof accessor === "string" && typeof secretId === "string") {
    const destroy = `${path.slice(0, path.lastIndexOf("/"))}/secret-id-accessor/destroy`;
    return { kind: "secret ID", id: accessor, path: destroy, data: { secret_id_accessor: accessor } };
  }
  const mount = issuingMountOf(path);
  if (mount === undefined || typeof serial !== "string" || typeof certificate !== "string") return undefined;
  // The mount does not know the serial number if the role has no_store. With pem_bundle, the text also has the key.
  const leaf = parseCertificate(certificate);
  const data = leaf === undefined ? { serial_number: serial } : { certificate: leaf.toString() };
  return { kind: "certificate", id: serial, path: `${mount}/revoke`, data };
}
