/** A ceremony as the server reports it, and its changes as they happen. */
import { setTimeout as sleep } from "node:timers/promises";
import { toHex, utf8 } from "@strongroom/runtime";
import type { Ceremony } from "@strongroom/workflows/responses";
import { LocalError, RemoteError } from "../errors.ts";
import type { ApiBody, ServerApi } from "./server-api.ts";

const ID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;
/** Shorter than the default timeout of a request. */
const WAIT_SECONDS = 20;
const RETRY_MS = 1000;
const RETRIES = 30;

/**
 * Reads a ceremony, or waits for a revision above `after`. Throws `LocalError` if the text is no id or there is no such
 * ceremony.
 */
export async function readCeremony(api: ServerApi, id: string, after = 0, waitSeconds = 0): Promise<Ceremony> {
  if (!ID.test(id)) throw new LocalError(`"${id}" is not the id of a ceremony, which its start shows.`);
  const query = waitSeconds === 0 ? {} : { after: String(after), wait: String(waitSeconds) };
  const { status, json } = await api.call({ method: "GET", path: `sys/ceremony/${id}`, query }, [404]);
  if (status !== 404 && json !== undefined) return json as unknown as Ceremony;
  throw new LocalError("There is no such ceremony: it ended a while ago, or another node leads the cluster now.");
}

/** Works also on a sealed node. The name is empty if the server does not tell it. */
export async function describeCluster(
  api: ServerApi,
): Promise<{ readonly name: string; readonly hasConsole: boolean }> {
  const { json } = await api.send({ method: "GET", path: "sys/ceremony/cluster" });
  const name = json?.["cluster_name"];
  return { name: typeof name === "string" ? name : "", hasConsole: json?.["ui"] === true };
}

/** The present state of the members. Empty if the server does not tell it. */
export async function ceremonyMembers(api: ServerApi, id: string): Promise<NonNullable<Ceremony["members"]>> {
  const { json } = await api.send({ method: "GET", path: `sys/ceremony/${id}/members` });
  return (json?.["members"] ?? []) as NonNullable<Ceremony["members"]>;
}

/** The endpoints that replace the custodians' shares: with auto-unseal, these are the recovery keys. */
export async function rekeyPrefix(api: ServerApi): Promise<string> {
  const { json } = await api.call({ method: "GET", path: "sys/seal-status" });
  return json?.["recovery_seal"] === true ? "sys/rekey-recovery-key" : "sys/rekey";
}

/** The ceremony at once and after each change, up to its end. Bridges short failures of the server. */
export async function* followCeremony(api: ServerApi, id: string): AsyncGenerator<Ceremony, void> {
  let ceremony = await readCeremony(api, id);
  yield ceremony;
  for (let failures = 0; ceremony.ended_at === ""; ) {
    try {
      const next = await readCeremony(api, id, ceremony.revision, WAIT_SECONDS);
      failures = 0;
      if (next.revision === ceremony.revision) continue;
      ceremony = next;
      yield ceremony;
    } catch (error) {
      if (!(error instanceof RemoteError) || ++failures > RETRIES) throw error;
      await sleep(RETRY_MS);
    }
  }
}

/** Decodes a root token with its one-time password. Throws `LocalError` if the two do not belong together. */
export function decodeRootToken(encoded: string, otp: string): string {
  const bytes = Buffer.from(encoded, "base64");
  if (otp === "") throw new LocalError("Give the one-time password with -otp.");
  if (bytes.length !== Buffer.byteLength(otp)) {
    throw new LocalError("This is not the one-time password of this token: their lengths differ.");
  }
  const token = Buffer.from(bytes.map((byte, i) => byte ^ otp.charCodeAt(i))).toString("latin1");
  if (!/^[\w.-]+$/.test(token)) throw new LocalError("This is not the one-time password of this token.");
  return token;
}

/** Proves a share without sending it. Returns the custodians. Throws `RemoteError` for a wrong share. */
export async function proveShareAt(api: ServerApi, key: string): Promise<ApiBody["data"]> {
  const { parseShare, proveShare } = await import("@strongroom/seal");
  const path = "sys/custodians/proof";
  const challenge = (await api.call({ method: "GET", path })).json?.data ?? {};
  const share = parseShare(utf8(key));
  const proof = proveShare(share, {
    barrierId: Buffer.from(String(challenge["barrier_id"]), "hex"),
    generation: Number(challenge["generation"]),
    timeMs: Number(challenge["time"]),
  });
  share.fill(0);
  const fields = { commitment: toHex(proof.commitment), signature: toHex(proof.signature), time: challenge["time"] };
  return (await api.put(path, fields)).data;
}
