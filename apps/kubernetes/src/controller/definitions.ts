/** `strongroom kubernetes crds`: the definitions of all kinds that the controller serves. */
import { customResourceDefinition, type Definition } from "../cluster/schema.ts";
import { CLUSTER_EXTERNAL_SECRETS } from "../cluster-external-secrets/definition.ts";
import { EXTERNAL_SECRETS_DEFINITIONS } from "../external-secrets/definitions.ts";
import { PUSH_SECRETS } from "../push-secrets/definition.ts";
import { SEALED_SECRET_DEFINITION } from "../sealed-secrets/definition.ts";

export const DEFINITIONS: readonly Definition[] = [
  ...EXTERNAL_SECRETS_DEFINITIONS,
  CLUSTER_EXTERNAL_SECRETS,
  PUSH_SECRETS,
  SEALED_SECRET_DEFINITION,
];

export function customResourceDefinitions(): object[] {
  return DEFINITIONS.map(customResourceDefinition);
}
