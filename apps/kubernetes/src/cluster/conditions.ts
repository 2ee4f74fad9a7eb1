/** The `status` of custom objects. */
import { isDeepStrictEqual } from "node:util";
import type { Clock } from "@strongroom/runtime";
import { ignoring } from "./errors.ts";
import type { Informer } from "./informer.ts";
import type { KubeApi } from "./kube-api.ts";
import { type KubeObject, timestamp } from "./objects.ts";

export interface Condition {
  readonly type: string;
  readonly status: "True" | "False";
  readonly reason: string;
  /** Never contains a secret's value. */
  readonly message: string;
  readonly lastTransitionTime?: string;
}

export interface WithStatus extends KubeObject {
  readonly status?: { readonly conditions?: readonly Condition[]; readonly [field: string]: unknown };
}

export interface StatusChange {
  readonly condition: Condition;
  /** Other members of the status. */
  readonly fields?: Readonly<Record<string, unknown>>;
}

export const MAX_MESSAGE_LENGTH = 1000;

/** Sets a condition and fields, unless the object has them already. Returns true if the condition has changed. */
export async function writeStatus<Item extends WithStatus>(
  { api, clock, informer }: { readonly api: KubeApi; readonly clock: Clock; readonly informer: Informer<Item> },
  object: Item,
  { condition, fields = {} }: StatusChange,
): Promise<boolean> {
  const { conditions = [] } = object.status ?? {};
  const old = conditions.find(({ type }) => type === condition.type);
  const message = condition.message.slice(0, MAX_MESSAGE_LENGTH);
  const isSame = old?.status === condition.status && old.reason === condition.reason && old.message === message;
  const hasFields = Object.entries(fields).every(([name, value]) => isDeepStrictEqual(object.status?.[name], value));
  if (isSame && hasFields) return false;
  const since = old?.status === condition.status ? old.lastTransitionTime : undefined;
  const next = { ...condition, message, lastTransitionTime: since ?? timestamp(clock.wallMs()) };
  const { name, namespace, uid } = object.metadata;
  // The uid keeps the status from a later object of the same name.
  const patch = {
    metadata: { uid },
    status: { ...fields, conditions: [...conditions.filter((c) => c !== old), next] },
  };
  const target = { name, namespace, subresource: "status" };
  const written = await api.patch<Item>(informer.resource, target, patch).catch(ignoring(404));
  if (written !== undefined) informer.remember(written);
  return !isSame;
}
