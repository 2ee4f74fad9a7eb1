/** `strongroom kubernetes crds`: the definitions of all kinds that the controller serves. */
import { customResourceDefinition } from "../cluster/schema.ts";
import { EXTERNAL_SECRETS_DEFINITIONS } from "../external-secrets/definitions.ts";
import { SEALED_SECRET_DEFINITION } from "../sealed-secrets/definition.ts";

export function customResourceDefinitions(): object[] {
  return [...EXTERNAL_SECRETS_DEFINITIONS, SEALED_SECRET_DEFINITION].map(customResourceDefinition);
}
