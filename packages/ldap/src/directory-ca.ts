/** Makes the `certificate` of a connection protect the passwords that are sent to each of its servers. */
import { CaRule, type CaRuleFields, type OpenSetting, skippedVerification, unusedCa } from "@strongroom/logical";
import type { ConnectionSettings } from "./settings.ts";

export const DIRECTORY_CA: CaRule<ConnectionSettings> = new CaRule(({ certificate, starttls, url }) => {
  if (certificate === "") return [];
  const isPlain = !starttls && url.split(",").some((text) => URL.parse(text.trim())?.protocol === "ldap:");
  return [{ given: { certificate }, needs: isPlain ? "set starttls=true or use ldaps:// in url" : undefined }];
});

export const OPEN_DIRECTORY: readonly OpenSetting[] = [
  unusedCa([{ when: { certificate: true, starttls: false, url: { has: ["ldap://"] } }, set: { starttls: true } }]),
  skippedVerification([{ when: { insecure_tls: true }, set: { insecure_tls: false } }]),
];

/** Returns the settings to store, with StartTLS if their CA needs it. Throws `LogicalError` if the request turns that off. */
export function withCaInUse<Settings extends ConnectionSettings>(
  fields: CaRuleFields & { has(name: "starttls"): boolean },
  change: { readonly before: Settings | undefined; readonly after: Settings },
): Settings {
  const turnsOn = !fields.has("starttls") && DIRECTORY_CA.needsTls(fields, change);
  const after = turnsOn ? { ...change.after, starttls: true } : change.after;
  DIRECTORY_CA.check(fields, { ...change, after });
  return after;
}
