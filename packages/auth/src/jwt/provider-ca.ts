/** Whether the CAs of a configuration protect the calls that load its keys. */
import { CaRule, httpsFor, type Mend, type OpenSetting, unusedCa } from "@strongroom/logical";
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

const DISCOVERY = { ca: "oidc_discovery_ca_pem", address: "oidc_discovery_url" };
const KEY_SET = { ca: "jwks_ca_pem", address: "jwks_url" };

/** The mends of a source of keys whose CA is in the field of the other source. */
function movedCa(from: string, { ca, address }: typeof DISCOVERY): readonly Mend[] {
  return [
    { when: { [address]: true, [ca]: false, [from]: true }, set: { [ca]: { from }, [from]: "" } },
    { ...httpsFor({ ca: from, address }), needsSecrets: true },
  ];
}

export const UNUSED_PROVIDER_CA: OpenSetting = unusedCa([
  { ...httpsFor(DISCOVERY), needsSecrets: true },
  httpsFor(KEY_SET),
  ...movedCa(KEY_SET.ca, DISCOVERY),
  ...movedCa(DISCOVERY.ca, KEY_SET),
  {
    when: { "jwks_pairs.jwks_ca_pem": true, "jwks_pairs.jwks_url": { has: ["http://"] } },
    set: { jwks_pairs: { from: "jwks_pairs", replace: ["http://", "https://"] } },
  },
  {
    set: {
      jwks_pairs: { choice: "the key sets in JSON, each with its jwks_url and jwks_ca_pem", isJson: true },
      [KEY_SET.ca]: "",
      [DISCOVERY.ca]: "",
    },
  },
]);
