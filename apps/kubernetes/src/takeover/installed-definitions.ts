/** The CustomResourceDefinitions that a cluster has, which may be those of other tools. */
import { ignoring, SetupError } from "../cluster/errors.ts";
import type { KubeApi } from "../cluster/kube-api.ts";
import { resourceOf } from "../cluster/objects.ts";
import { customResourceDefinitions } from "../controller/definitions.ts";
import { memberAt } from "./inventory.ts";

const DEFINITIONS = resourceOf("apiextensions.k8s.io/v1", "CustomResourceDefinition");

/**
 * Returns our definitions that the cluster lacks or has from us, and the names of those that it has from another tool.
 * The description in the schema tells them apart. A label would stay when another tool replaces the schema.
 */
export async function installableDefinitions(api: KubeApi): Promise<{ installable: object[]; foreign: string[] }> {
  const result = { installable: [] as object[], foreign: [] as string[] };
  for (const ours of customResourceDefinitions()) {
    const name = String(memberAt(ours, "metadata", "name"));
    const installed = await api.get(DEFINITIONS, { name });
    const description = memberAt(schemasOf(ours)[0], "description");
    const isOurs = schemasOf(installed).every((schema) => memberAt(schema, "description") === description);
    if (isOurs) result.installable.push(ours);
    else result.foreign.push(name);
  }
  return result;
}

/** Creates our definition of this name. Returns false if the cluster has one, which stays as it is. */
export async function createDefinition(api: KubeApi, name: string): Promise<boolean> {
  const ours = customResourceDefinitions().find((one) => memberAt(one, "metadata", "name") === name);
  if (ours === undefined) throw new SetupError(`The controller has no definition ${name}.`);
  if ((await api.get(DEFINITIONS, { name })) !== undefined) return false;
  await api.create(DEFINITIONS, {}, ours);
  return true;
}

/** Older releases of external-secrets lack this policy. A client that may not read definitions assumes ours. */
export async function allowsCreateOrMerge(api: KubeApi): Promise<boolean> {
  const installed = await api.get(DEFINITIONS, { name: "externalsecrets.external-secrets.io" }).catch(ignoring(403));
  return schemasOf(installed).every((schema) => {
    const path = ["spec", "target", "creationPolicy"].flatMap((name) => ["properties", name]);
    const policies = memberAt(schema, ...path, "enum");
    return !Array.isArray(policies) || policies.includes("CreateOrMerge");
  });
}

function schemasOf(definition: unknown): unknown[] {
  const versions = (memberAt(definition, "spec", "versions") ?? []) as readonly unknown[];
  return versions.filter((one) => memberAt(one, "served")).map((one) => memberAt(one, "schema", "openAPIV3Schema"));
}
