import { PacedApi } from "@strongroom/transfer";
import { DEFAULT_ADVICE } from "../../http/advice.ts";
import type { Connection } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";

type End = Connection & { readonly endsWithToken?: boolean };

/** A long transfer survives an election and a short outage. */
const RETRIES = 10;

/** Returns the client for one end of a transfer. `rate`: requests a second; 0 for no limit. */
export function transferApi(connection: End, rate: number, Client: typeof ServerApi = ServerApi): PacedApi {
  const { address, namespace, retries = RETRIES, advice = DEFAULT_ADVICE, endsWithToken = false } = connection;
  const api = new Client({ ...connection, retries, keepAlive: true, wrapTtl: undefined });
  return new PacedApi(api, { address: address.href, namespace, tokenAdvice: advice.token, rate, endsWithToken });
}
