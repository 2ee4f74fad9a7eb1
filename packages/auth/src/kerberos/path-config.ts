/** `config`: the keys of the service. */
import { definePath, type PathDefinition, refused, updatedSettings } from "@strongroom/logical";
import { serviceKeys } from "./keytab.ts";
import { CONFIG, KERBEROS_FIELDS } from "./rows.ts";

export const pathConfig: PathDefinition = definePath({
  pattern: CONFIG.path,
  object: { noun: "settings", grantsLogins: true },
  fields: KERBEROS_FIELDS,
  operations: {
    read: CONFIG.readOperation("Show the settings, without the keytab.", ({ keytab: _keytab, ...shown }) => shown),
    update: {
      summary: "Change the settings; omitted ones are kept.",
      handler: ({ storage }, _request, fields) => {
        const settings = updatedSettings(KERBEROS_FIELDS, CONFIG.read(storage), fields);
        const missing = (["service_account", "keytab"] as const).find((name) => settings[name] === "");
        if (missing !== undefined) {
          throw refused(`data does not contain ${missing}`);
        }
        serviceKeys(settings);
        CONFIG.write(storage, settings);
        return { kind: "empty" };
      },
    },
  },
  synopsis: "Configures the keytab.",
  description: "Tickets are accepted for every version of the service account's AES keys in the keytab.",
});
