/** What the commands about the versions of a policy have in common. */
import type { History } from "@strongroom/workflows/responses";
import { RemoteError } from "../../errors.ts";
import type { ApiBody, ServerApi } from "../../http/server-api.ts";

export const EXPIRY_FLAGS = {
  ttl: { kind: "string", value: "DURATION", help: "Time after which the policy is deleted, such as 8h; 0 for never." },
  expiration: { kind: "string", value: "TIME", help: "The same as a point in time, such as 2030-01-31T12:00:00Z." },
} as const;

const NO_VERSIONS = "This server keeps no versions of policies.";

/** Throws `RemoteError` if the name has no policy and no kept versions. */
export async function readHistory(
  api: ServerApi,
  name: string,
): Promise<{ readonly body: ApiBody; readonly history: History }> {
  const request = { method: "GET", path: `sys/policies/acl/${name}`, query: { history: "true" } } as const;
  const { status, json: body = {} } = await api.call({ ...request, preflight: true }, [404]);
  if (status === 404) throw new RemoteError(`No policy named: ${name}`, 404);
  if (body.data?.["versions"] === undefined) throw new RemoteError(NO_VERSIONS, 400);
  return { body, history: body.data as unknown as History };
}

/** Throws `RemoteError` if the version is not kept. */
export async function readVersion(
  api: ServerApi,
  name: string,
  version: number,
): Promise<{ readonly body: ApiBody; readonly text: string }> {
  // A server without versions would ignore the number, and answer with the current text.
  const { versions } = (await readHistory(api, name)).history;
  const request = { method: "GET", path: `sys/policies/acl/${name}`, query: { version: String(version) } } as const;
  const { status, json: body = {} } = await api.call({ ...request, preflight: true }, [404]);
  if (status === 404 || version < 1) {
    const kept = versions.map((each) => each.version).join(", ");
    throw new RemoteError(`The policy ${name} has no version ${version}. It has: ${kept || "none"}`, 404);
  }
  return { body, text: String(body.data?.["policy"]) };
}
