/** `strongroom kubernetes crds`: the definitions of all kinds that the controller serves. */
import { customResourceDefinition } from "../cluster/schema.ts";
import { EXTERNAL_SECRETS_DEFINITIONS } from "../external-secrets/definitions.ts";

export function customResourceDefinitions(): object[] {
  return EXTERNAL_SECRETS_DEFINITIONS.map(customResourceDefinition);
}
