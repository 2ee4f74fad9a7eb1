/** Whether the CAs of a configuration protect the calls that load its keys. */
import { CaRule } from "@strongroom/logical";
import { type CaUse, caOverHttp } from "@strongroom/runtime";
import { type JwtConfig, keySetAddresses } from "./config-row.ts";

export const PROVIDER_CA: CaRule<JwtConfig> = new CaRule((config) => {
  const { oidc_discovery_url: url, oidc_discovery_ca_pem, jwks_ca_pem } = config;
  const keySets = keySetAddresses(config);
  const uses: CaUse[] = [
    caOverHttp({ oidc_discovery_ca_pem }, "oidc_discovery_url", url),
    ...keySets.map((keySet) => caOverHttp({ jwks_ca_pem: keySet.ca }, "jwks_url", keySet.url)),
  ];
  // A CA in the field of another source leaves the call to the system's authorities.
  if (url !== "" && oidc_discovery_ca_pem === "") {
    uses.push({ given: { jwks_ca_pem }, needs: "give it as oidc_discovery_ca_pem" });
  }
  if (keySets.some(({ ca }) => ca === "")) {
    uses.push({ given: { oidc_discovery_ca_pem }, needs: "give it as jwks_ca_pem" });
    if (config.jwks_url === "") uses.push({ given: { jwks_ca_pem }, needs: "give it in each of jwks_pairs" });
  }
  return uses;
});
