/** The hints for the form of a connection. Each driver's own fields apply only to its plugins. */
import type { FormCondition, FormHints } from "@strongroom/logical";
import type { DatabaseDriver } from "./driver.ts";
import { DRIVERS } from "./drivers/index.ts";

const OWN_FIELDS = new Set(DRIVERS.flatMap(({ fields }) => Object.keys(fields)));

export const CONNECTION_FORM: FormHints = {
  required: ["plugin_name", "connection_url", "host", "hosts"],
  common: ["port", "username", "password", "tls", "allowed_roles"],
  conditions: [
    ...[...OWN_FIELDS].map((name) => onlyFor([name], ({ fields }) => name in fields)),
    onlyFor(["connection_url", "disable_escaping"], ({ fields }) => !("host" in fields || "hosts" in fields)),
  ],
};

function onlyFor(fields: readonly string[], test: (driver: DatabaseDriver) => boolean): FormCondition {
  return { when: "plugin_name", is: DRIVERS.filter(test).flatMap(({ plugins }) => plugins), fields };
}
