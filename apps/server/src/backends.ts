/** The secrets engines and auth methods that can be mounted. A thread loads each of them when it first needs it. */
import { createRequire } from "node:module";
import type { BackendFactory, DatabasePlugins } from "@strongroom/logical";
import { cubbyholeFactory } from "@strongroom/secrets/backends/cubbyhole";
import { kvFactory } from "@strongroom/secrets/backends/kv";

type Category = BackendFactory["category"];
type Factories = typeof import("@strongroom/auth") & typeof import("@strongroom/secrets");

/** Returns a module with the factories of one folder of the category's package. */
type Load = (category: Category, folder: string) => Partial<Factories>;

/** The names under which a type is mounted. They are all that is known of it before it is loaded. */
type Names = Pick<BackendFactory, "category" | "type" | "aliases">;

interface Place extends Pick<Names, "aliases"> {
  /** The backend's folder in its package. The default is the type. */
  readonly folder?: string;
}

export function allBackends(
  load: Load = requireBackend,
  databasePlugins?: () => Promise<DatabasePlugins>,
): readonly BackendFactory[] {
  const of =
    (category: Category) =>
    (type: string, pick: (module: Factories) => BackendFactory, { folder = type, aliases }: Place = {}) =>
      onUse({ category, type, ...(aliases && { aliases }) }, () => pick(load(category, folder) as Factories));
  const [secret, auth] = [of("secret"), of("auth")];
  return [
    // Every node has a cubbyhole, and nearly every one a KV mount.
    kvFactory,
    cubbyholeFactory,
    auth("userpass", (module) => module.userpassFactory),
    auth("approle", (module) => module.approleFactory),
    secret("transit", (module) => module.transitFactory),
    secret("database", (module) => module.databaseFactoryWith(databasePlugins)),
    secret("pki", (module) => module.pkiFactory),
    secret("rabbitmq", (module) => module.rabbitmqFactory),
    secret("aws", (module) => module.awsFactory),
    secret("kubernetes", (module) => module.kubernetesFactory),
    secret("ldap", (module) => module.ldapFactory, { aliases: new Map([["openldap", new Map()]]) }),
    secret("totp", (module) => module.totpFactory),
    secret("ssh", (module) => module.sshFactory),
    auth("aws", (module) => module.awsAuthFactory),
    auth("kubernetes", (module) => module.kubernetesAuthFactory),
    auth("jwt", (module) => module.jwtFactory),
    auth("oidc", (module) => module.oidcFactory, { folder: "jwt" }),
    auth("cert", (module) => module.certFactory),
    auth("ldap", (module) => module.ldapAuthFactory),
    auth("kerberos", (module) => module.kerberosFactory),
    auth("radius", (module) => module.radiusFactory),
    secret("gcp", (module) => module.gcpFactory),
    secret("azure", (module) => module.azureFactory),
    auth("gcp", (module) => module.gcpAuthFactory),
    auth("azure", (module) => module.azureAuthFactory),
    auth("github", (module) => module.githubFactory),
    auth("okta", (module) => module.oktaFactory),
  ];
}

/** Returns a factory that has its names, and takes every other member from the loaded one. */
function onUse(names: Names, load: () => BackendFactory): BackendFactory {
  let loaded: BackendFactory | undefined;
  const known = { aliases: undefined, ...names };
  return new Proxy(known, {
    get(_, key) {
      if (key in known) return Reflect.get(known, key);
      loaded ??= load();
      return Reflect.get(loaded, key);
    },
  }) as BackendFactory;
}

/** Loads synchronously, because a backend is created inside a transaction. The bundle has a chunk for each folder. */
function requireBackend(category: Category, folder: string): Partial<Factories> {
  const name = category === "auth" ? "auth" : "secrets";
  const path = import.meta.url.endsWith(".ts")
    ? `@strongroom/${name}/backends/${folder}`
    : `../chunks/${name}-backend-${folder}.js`;
  return createRequire(import.meta.url)(path) as Partial<Factories>;
}
