/** `identity/mfa/method/duo`, `okta` and `pingid`: second factors that another service checks. */

import type { CoreServices, SystemPath } from "@strongroom/core/endpoint";
import { MFA_PROVIDERS, type ProviderMethod, type ProviderType, parseUsernameFormat } from "@strongroom/core/identity";
import { type Fields, refused, updatedSettings } from "@strongroom/logical";
import { methodTypePaths } from "./mfa-method.ts";

const FIELDS = {
  username_format: {
    type: "string",
    description: "The person's name at the service, such as {{alias.name}}@example.com (default: the entity's name).",
  },
} as const;

const REQUIRED: Readonly<Record<ProviderType, readonly string[]>> = {
  duo: ["api_hostname", "integration_key", "secret_key"],
  okta: ["org_name", "api_token"],
  pingid: ["settings_file_base64"],
};

export function mfaProviderPaths(services: Pick<CoreServices, "dependencies" | "identities">): readonly SystemPath[] {
  return (Object.keys(MFA_PROVIDERS) as ProviderType[]).flatMap((type) => {
    const provider = MFA_PROVIDERS[type];
    return methodTypePaths<typeof FIELDS, ProviderMethod>(services, {
      type,
      title: provider.title,
      required: REQUIRED[type],
      fields: { ...provider.fields, ...FIELDS },
      changed(names, before, fields) {
        const usernameFormat = fields.get("username_format") ?? before?.usernameFormat ?? "";
        if (!parseUsernameFormat(usernameFormat, "any").ok) throw refused("username_format has an invalid template");
        const settings = updatedSettings(provider.fields, before?.settings, fields as Fields);
        const problem = provider.problem(settings);
        if (problem !== undefined) throw refused(problem);
        return { type, ...names, usernameFormat, settings };
      },
    });
  });
}
