/** The secrets engines and auth methods that can be mounted. */
import { createRequire } from "node:module";
import {
  approleFactory,
  awsAuthFactory,
  certFactory,
  kerberosFactory,
  kubernetesAuthFactory,
  ldapAuthFactory,
  radiusFactory,
  userpassFactory,
} from "@strongroom/auth";
import type { BackendFactory, DatabasePlugins } from "@strongroom/logical";
import {
  awsFactory,
  cubbyholeFactory,
  databaseFactoryWith,
  kubernetesFactory,
  kvFactory,
  ldapFactory,
  pkiFactory,
  rabbitmqFactory,
  sshFactory,
  totpFactory,
  transitFactory,
} from "@strongroom/secrets";

type OnUse = typeof import("./backends-on-use.ts");

/** `load` returns the module of the types that call providers. It is first called for a mount of such a type. */
export function allBackends(
  load: () => OnUse = requireOnUse,
  databasePlugins?: () => Promise<DatabasePlugins>,
): readonly BackendFactory[] {
  const onUse = (category: BackendFactory["category"], type: string, name: keyof OnUse): BackendFactory => ({
    category,
    type,
    create: (mount) => load()[name].create(mount),
  });
  return [
    kvFactory,
    cubbyholeFactory,
    userpassFactory,
    approleFactory,
    transitFactory,
    databaseFactoryWith(databasePlugins),
    pkiFactory,
    rabbitmqFactory,
    awsFactory,
    kubernetesFactory,
    ldapFactory,
    totpFactory,
    sshFactory,
    awsAuthFactory,
    kubernetesAuthFactory,
    onUse("auth", "jwt", "jwtFactory"),
    onUse("auth", "oidc", "oidcFactory"),
    certFactory,
    ldapAuthFactory,
    kerberosFactory,
    radiusFactory,
    onUse("secret", "gcp", "gcpFactory"),
    onUse("secret", "azure", "azureFactory"),
    onUse("auth", "gcp", "gcpAuthFactory"),
    onUse("auth", "azure", "azureAuthFactory"),
    onUse("auth", "github", "githubFactory"),
    onUse("auth", "okta", "oktaFactory"),
  ];
}

/** Loads synchronously, because a backend is created inside a transaction. The bundle has the file among its chunks. */
function requireOnUse(): OnUse {
  const path = import.meta.url.endsWith(".ts") ? "./backends-on-use.ts" : "../chunks/backends-on-use.js";
  return createRequire(import.meta.url)(path) as OnUse;
}
