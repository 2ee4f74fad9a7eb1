import type { PrepareContext } from "@strongroom/logical";
import { serve } from "@strongroom/network/testing";
import { expect, it } from "vitest";
import type { JwtConfig } from "../config-row.ts";
import { postAsClient } from "./oauth-client.ts";

const CLIENT: Partial<JwtConfig> = {
  oidc_client_id: "app",
  oidc_client_secret: "s3cret",
  oidc_discovery_ca_pem: "",
  override_allowed_server_names: [],
};

it.each([
  [400, {}, "the provider refused the login"],
  [429, "slow_down", "slow_down"],
  [429, {}, "status 429 without an OAuth response"],
  [503, {}, "status 503 without an OAuth response"],
])("tells a provider's refusal from a gateway's failure: status %i with the error %j", async (status, error, text) => {
  const { url } = await serve((_request, response) => response.writeHead(status).end(JSON.stringify({ error })));
  await expect(postAsClient({} as PrepareContext, CLIENT as JwtConfig, url, {})).rejects.toThrow(text);
});
