/** What all objects of Kubernetes have in common, and the built-in kinds that several parts use. */
import { createHash } from "node:crypto";

export type TextMap = Readonly<Record<string, string>>;

interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  readonly controller?: boolean;
}

export interface Metadata {
  readonly name: string;
  readonly namespace?: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly generation?: number;
  readonly creationTimestamp?: string;
  readonly deletionTimestamp?: string;
  readonly labels?: TextMap;
  readonly annotations?: TextMap;
  readonly finalizers?: readonly string[];
  readonly ownerReferences?: readonly OwnerReference[];
  readonly managedFields?: readonly { readonly manager?: string; readonly fieldsV1?: { readonly "f:data"?: object } }[];
}

export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: Metadata;
}

export interface KubeSecret extends KubeObject {
  readonly type?: string;
  readonly immutable?: boolean;
  /** The values are in base64. */
  readonly data?: TextMap;
}

/** A kind of object in one version of its API. */
export interface Resource {
  /** `v1`, or a group and its version such as `apps/v1`. */
  readonly apiVersion: string;
  readonly kind: string;
  readonly plural: string;
}

/** The name of an object. One that belongs to the whole cluster has no namespace. */
export interface ObjectName {
  readonly namespace?: string | undefined;
  readonly name: string;
}

export const SECRETS: Resource = resourceOf("v1", "Secret");
export const PODS: Resource = resourceOf("v1", "Pod");
export const CONFIG_MAPS: Resource = resourceOf("v1", "ConfigMap");
export const NAMESPACES: Resource = resourceOf("v1", "Namespace");
export const SERVICE_ACCOUNTS: Resource = resourceOf("v1", "ServiceAccount");

/** Describes a kind whose plural only adds an s. */
export function resourceOf(apiVersion: string, kind: string): Resource {
  return { apiVersion, kind, plural: `${kind.toLowerCase()}s` };
}

/** Returns `NAMESPACE/NAME`, by which informers and queues know an object. */
export function keyOf({ namespace = "", name }: ObjectName): string {
  return `${namespace}/${name}`;
}

/** Returns the member of a map that came from outside, and never one of `Object.prototype`. */
export function memberOf<Value>(map: Readonly<Record<string, Value>> | undefined, key: string): Value | undefined {
  return map !== undefined && Object.hasOwn(map, key) ? map[key] : undefined;
}

/** Formats a time in whole seconds, as the API server stores it. */
export function timestamp(wallMs: number): string {
  return `${new Date(wallMs).toISOString().slice(0, 19)}Z`;
}

/** Changes with the spec, the labels and the annotations of an object, and not with its status. */
export function versionOf({ metadata: { generation = 0, labels = {}, annotations = {} } }: KubeObject): string {
  const hash = createHash("sha256").update(JSON.stringify([labels, annotations]));
  return `${generation}-${hash.digest("hex").slice(0, 32)}`;
}
