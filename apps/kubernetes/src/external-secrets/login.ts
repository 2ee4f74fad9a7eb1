/** The ways in which a store logs in, and the border around the objects that it may name. */
import { auth, type LoginMethod } from "@strongroom/delivery";
import { SetupError } from "../cluster/errors.ts";
import type { Source } from "./catalog.ts";
import { checkedPath } from "./paths.ts";
import type { References } from "./references.ts";
import type { Auth, KeyReference, PasswordLogin, Provider } from "./specs.ts";

type Credentials = Pick<References, "credential" | "accountToken">;

/**
 * Returns the namespace in which references without one are looked up: the source's own, or for a ClusterSecretStore
 * that of the ExternalSecret. It is "" if all references name theirs, so that all namespaces share one login. Throws
 * `SetupError` if an object in a namespace names another one.
 */
export function homeOf({ object, provider }: Source, userNamespace: string | undefined): string | undefined {
  const { namespace: own } = object.metadata;
  const references = referencesIn(provider);
  if (own === undefined) return references.every(({ namespace }) => namespace) ? "" : userNamespace;
  const outside = references.find(({ namespace }) => namespace && namespace !== own);
  if (outside !== undefined) {
    throw new SetupError(
      `"${outside.name}" is in the namespace "${outside.namespace}", but a ${object.kind} may refer only to its own`,
    );
  }
  return own;
}

/** Each login reads its credentials anew. Of several ways the first counts, in the order of external-secrets. Throws `SetupError`. */
export function loginOf({ auth: given = {} }: Provider, references: Credentials): LoginMethod {
  const { tokenSecretRef, appRole, kubernetes, ldap, userPass, jwt, cert, gcp, azure } = given;
  if (tokenSecretRef) return auth.token(() => references.credential(tokenSecretRef));
  if (appRole) return appRoleLogin(appRole, references);
  if (kubernetes) return kubernetesLogin(kubernetes, references);
  if (ldap) return passwordLogin(ldap, references);
  if (userPass) return passwordLogin(userPass, references);
  if (jwt) return jwtLogin(jwt, references);
  if (cert) return auth.cert({ mount: checkedPath(cert.path), name: cert.vaultRole ?? "" });
  if (gcp) return gcpLogin(gcp, references);
  if (azure) return azureLogin(azure, references);
  throw new SetupError(
    "auth must have one of kubernetes, tokenSecretRef, appRole, jwt, userPass, ldap, cert, gcp and azure",
  );
}

function passwordLogin({ path, username, secretRef }: PasswordLogin, from: Credentials): LoginMethod {
  const password = (): Promise<string> => from.credential(secretRef);
  return auth.userpass({ mount: checkedPath(path), username: checkedPath(username.trim()), password });
}

function appRoleLogin({ path, roleId, roleRef, secretRef }: Required<Auth>["appRole"], from: Credentials): LoginMethod {
  const role = roleId?.trim() || (roleRef && (() => from.credential(roleRef)));
  if (!role) throw new SetupError("auth.appRole needs roleId or roleRef");
  return auth.approle({ mount: checkedPath(path), roleId: role, secretId: () => from.credential(secretRef) });
}

function kubernetesLogin(given: Required<Auth>["kubernetes"], from: Credentials): LoginMethod {
  const { mountPath, role, serviceAccountRef, secretRef } = given;
  const jwt = serviceAccountRef
    ? () => from.accountToken(serviceAccountRef)
    : secretRef && (() => from.credential({ ...secretRef, key: secretRef.key || "token" }));
  if (jwt === undefined) {
    throw new SetupError(
      "auth.kubernetes needs serviceAccountRef or secretRef: the controller sends no token of its own",
    );
  }
  return auth.jwt({ mount: checkedPath(mountPath), role, jwt });
}

function jwtLogin(given: Required<Auth>["jwt"], from: Credentials): LoginMethod {
  const { path, role = "", secretRef, kubernetesServiceAccountToken: request } = given;
  const common = { mount: checkedPath(path), role: role.trim() };
  if (secretRef) return auth.jwt({ ...common, jwt: () => from.credential(secretRef) });
  if (request === undefined) throw new SetupError("auth.jwt needs secretRef or kubernetesServiceAccountToken");
  const { serviceAccountRef: account, audiences = ["vault"], expirationSeconds } = request;
  const wanted = { ...account, audiences: [...audiences, ...(account.audiences ?? [])] };
  return auth.jwt({ ...common, jwt: () => from.accountToken(wanted, expirationSeconds) });
}

/** The author of a store chooses the server, so the identity of the controller's own machine is never sent. */
function gcpLogin({ path, role, secretRef }: Required<Auth>["gcp"], from: Credentials): LoginMethod {
  if (secretRef === undefined)
    throw new SetupError("auth.gcp needs secretRef: the controller sends no token of its own");
  const credentials = (): Promise<string> => from.credential(secretRef.secretAccessKeySecretRef);
  return auth.gcp({ mount: checkedPath(path), role, credentials });
}

function azureLogin(given: Required<Auth>["azure"], from: Credentials): LoginMethod {
  const { path, role, tenantId, clientId, resource, subscriptionId, resourceGroupName, serviceAccountRef } = given;
  // Empty IDs would stand for those in the controller's environment.
  if (!tenantId || !clientId) throw new SetupError("auth.azure needs tenantId and clientId");
  const federatedToken = (): Promise<string> =>
    from.accountToken({ audiences: ["api://AzureADTokenExchange"], ...serviceAccountRef });
  const identity = { tenantId, clientId, resource, subscriptionId, resourceGroupName };
  return auth.azure({ mount: checkedPath(path), role, federatedToken, ...identity });
}

function referencesIn({
  caProvider,
  tls,
  auth: { tokenSecretRef, appRole, kubernetes, ldap, userPass, jwt, cert, gcp, azure } = {},
}: Provider): KeyReference[] {
  return [
    caProvider,
    tls?.certSecretRef,
    tls?.keySecretRef,
    tokenSecretRef,
    appRole?.roleRef,
    appRole?.secretRef,
    kubernetes?.serviceAccountRef,
    kubernetes?.secretRef,
    ldap?.secretRef,
    userPass?.secretRef,
    cert?.clientCert,
    cert?.secretRef,
    gcp?.secretRef?.secretAccessKeySecretRef,
    azure?.serviceAccountRef,
    jwt?.secretRef,
    jwt?.kubernetesServiceAccountToken?.serviceAccountRef,
  ].filter((reference) => reference !== undefined);
}
