/** Response wrapping for sinks and for methods with `wrap_ttl`. */

import { errorOfReply, parseObject, type Refusals, refusalOf } from "@strongroom/client/http";
import type { Delivery, JsonObject, LoginMethod, RawReply } from "@strongroom/delivery";
import { AgentError } from "../errors.ts";

/** Returns the JSON of a wrapping token that contains `token`. Throws `AgentError` or `CallError`. */
export async function wrapToken(delivery: Delivery, token: string, ttlSeconds: number): Promise<string> {
  const headers = { "x-vault-token": token, "x-vault-wrap-ttl": String(ttlSeconds) };
  return JSON.stringify(await post(delivery, { path: "sys/wrapping/wrap", data: { token }, headers }, "wrap_info"));
}

/** Logs in and returns the JSON of the wrapping token, so that the agent never sees the token itself. Throws as above. */
export async function wrappedLogin(
  delivery: Delivery,
  method: LoginMethod,
  {
    ttlSeconds,
    namespace,
    refusals,
  }: { readonly refusals: Refusals; readonly ttlSeconds: number; readonly namespace: string | undefined },
): Promise<string> {
  const headers: Record<string, string> = namespace === undefined ? {} : { "x-vault-namespace": namespace };
  const login = await method({
    async unwrap(token, creationPath) {
      const found = await post(delivery, { path: "sys/wrapping/lookup", data: { token }, headers }, "data");
      if (found["creation_path"] !== creationPath)
        throw new AgentError(`the wrapping token was not created at ${creationPath}`);
      return post(
        delivery,
        { path: "sys/wrapping/unwrap", data: {}, headers: { ...headers, "x-vault-token": token } },
        "data",
      );
    },
  });
  if ("token" in login) throw new AgentError("an existing token cannot be wrapped by its method");
  const wrapping = { ...headers, "x-vault-wrap-ttl": String(ttlSeconds) };
  return JSON.stringify(
    await refusals.guard(login, () => post(delivery, { ...login, headers: wrapping }, "wrap_info")),
  );
}

async function post(
  delivery: Delivery,
  { path, data, headers }: { path: string; data: JsonObject; headers: Readonly<Record<string, string>> },
  member: "wrap_info" | "data",
): Promise<JsonObject> {
  const reply: RawReply = await delivery.send({
    method: "POST",
    target: `/v1/${encodeURI(path)}`,
    headers,
    body: JSON.stringify(data),
  });
  if (reply.status >= 400) throw errorOfReply(reply, path);
  const value = reply.status === 200 ? parseObject(Buffer.from(reply.body).toString())?.[member] : undefined;
  if (typeof value === "object" && value !== null) return value as JsonObject;
  throw new AgentError(`${path} answered ${reply.status}: ${refusalOf(reply).errors.join("; ")}`);
}
