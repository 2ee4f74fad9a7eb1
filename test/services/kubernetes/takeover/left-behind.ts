/** Creates objects with the status, the annotations and the Secrets that external-secrets and Sealed Secrets leave. */
import { constants, createCipheriv, createHash, publicEncrypt, randomBytes } from "node:crypto";
import type { ControlPlane, Tenant } from "@strongroom/kubernetes/testing";
import { present } from "@strongroom/runtime";

type Texts = Readonly<Record<string, string>>;

export interface Place {
  readonly plane: ControlPlane;
  readonly tenant: Tenant;
}

export const RESTART = { "strongroom.io/restart": "Deployment/web" };
const SYNCED = { type: "Ready", status: "True", reason: "SecretSynced", message: "secret synced" };

const goMap = (map: Texts): string =>
  `map[${Object.keys(map)
    .sort()
    .map((key) => `${key}:${map[key]}`)
    .join(" ")}]`;
const sha3 = (text: string): string => createHash("sha3-224").update(text).digest("hex");
const mapValues = (map: Texts, convert: (value: string) => string): Texts =>
  Object.fromEntries(Object.entries(map).map(([key, value]) => [key, convert(value)]));
export const now = (): string => `${new Date().toISOString().slice(0, 19)}Z`;

/** Returns a reference to the object, for the objects that it owns. */
export async function setStatus({ plane, tenant }: Place, kind: string, name: string, status: object): Promise<object> {
  const found = await tenant.get(kind, name);
  const { apiVersion, metadata } = present(found, "the object exists");
  const resource = { apiVersion, kind, plural: `${kind.toLowerCase()}s` };
  await plane.api.patch(resource, { namespace: metadata.namespace, name, subresource: "status" }, { status });
  return { apiVersion, kind, name, uid: metadata.uid, controller: true, blockOwnerDeletion: true };
}

interface Synced {
  readonly spec: { readonly target?: { readonly creationPolicy?: string; readonly immutable?: boolean } };
  readonly data: Texts;
  readonly ownerReferences?: readonly object[];
}

export async function leaveExternalSecret(
  place: Place,
  name: string,
  { spec, data, ownerReferences }: Synced,
): Promise<void> {
  const { plane, tenant } = place;
  const { creationPolicy = "Owner", immutable } = spec.target ?? {};
  const finalizers = ["externalsecrets.external-secrets.io/externalsecret-cleanup"];
  await tenant.addExternalSecret(name, spec, { annotations: RESTART, finalizers, ownerReferences });
  const owner = await setStatus(place, "ExternalSecret", name, {
    binding: { name },
    conditions: [{ ...SYNCED, lastTransitionTime: now() }],
    refreshTime: now(),
    syncedResourceVersion: `1-${sha3(`{annotations:${goMap(RESTART)} labels:map[]}`)}`,
  });
  const foreign: Texts = creationPolicy === "Merge" ? { foreign: "of Helm" } : {};
  const hash = sha3(goMap(mapValues({ ...foreign, ...data }, (value) => `[${Buffer.from(value).join(" ")}]`)));
  const metadata = {
    name,
    labels: { "reconcile.external-secrets.io/managed": "true" },
    annotations: { "reconcile.external-secrets.io/data-hash": hash },
    ...(creationPolicy === "Owner" && { ownerReferences: [owner] }),
  };
  if (creationPolicy === "Merge") await tenant.add("Secret", name, { stringData: foreign });
  const path = ["api", "v1", "namespaces", tenant.namespace, "secrets"];
  await plane.api.call({
    ...(creationPolicy === "Merge" ? { method: "PATCH", path: [...path, name] } : { method: "POST", path }),
    query: { fieldManager: `externalsecrets.external-secrets.io/${name}` },
    body: { metadata, data: mapValues(data, btoa), immutable },
  });
}

export async function leaveSealedSecret(
  place: Place,
  name: string,
  { publicKey, template, rendered }: { readonly publicKey: string; readonly template: Texts; readonly rendered: Texts },
): Promise<void> {
  const { tenant } = place;
  const key = randomBytes(32);
  const oaepLabel = Buffer.from(`${tenant.namespace}/${name}`);
  const wrapped = publicEncrypt(
    { key: publicKey, padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: "sha256", oaepLabel },
    key,
  );
  const cipher = createCipheriv("aes-256-gcm", key, Buffer.alloc(12));
  const length = Buffer.from([wrapped.length >> 8, wrapped.length & 255]);
  const sealed = Buffer.concat([length, wrapped, cipher.update("sealed"), cipher.final(), cipher.getAuthTag()]);
  await tenant.add("SealedSecret", name, {
    spec: { encryptedData: { password: sealed.toString("base64") }, template: { data: template } },
  });
  const conditions = [{ type: "Synced", status: "True", lastTransitionTime: now(), lastUpdateTime: now() }];
  const owner = await setStatus(place, "SealedSecret", name, { observedGeneration: 1, conditions });
  await tenant.add("Secret", name, {
    metadata: { ownerReferences: [owner] },
    stringData: { password: "sealed", ...rendered },
  });
}
