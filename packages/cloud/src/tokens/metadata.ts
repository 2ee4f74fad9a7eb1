/** Requests a token from the metadata server of a cloud's machine, which no proxy can reach. */
import { type AccessToken, readTokenResponse } from "./access-token.ts";
import { JsonClient, type JsonResponse } from "./json-client.ts";

/** Requests an access token from a metadata server. Throws `KeyServiceError` if it gets none. */
export async function requestMetadataToken(
  url: string,
  headers: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<AccessToken> {
  return readTokenResponse(await requestMetadata(url, headers, signal));
}

/** Sends a request to a metadata server. Throws `KeyServiceError` if there is no response. */
export async function requestMetadata(
  url: string,
  headers: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<JsonResponse> {
  const client = new JsonClient();
  try {
    return await client.send({ method: "GET", url, headers, usesProxy: false }, signal);
  } finally {
    client.close();
  }
}
