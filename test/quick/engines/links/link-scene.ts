/** A KV mount and the link `cloud`, for tests of links and other scheduled work. */

import { BACKENDS } from "@strongroom/server/testing";
import type { CallOptions } from "@strongroom/system/testing";
import { type ClusterOptions, type MemoryCluster, openCluster, rewriteRow } from "@strongroom/system/testing";

export type Body = Record<string, unknown>;

export interface AuditRecord {
  readonly type: string;
  readonly error?: string;
  readonly auth?: { readonly display_name?: string; readonly entity_id?: string; readonly metadata?: Body };
  readonly request: { readonly operation: string; readonly path: string; readonly namespace?: Body };
}

export const rule = (path: string, ...capabilities: readonly string[]): string =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;

export const ALL_DATA: string = rule("secret/data/*", "create", "read", "update", "delete");

export const LINK_ADMIN: string = rule("secret/links/*", "update", "sudo") + rule("secret/metadata/*", "list");

/** The mount is `secret/`, and the policy `link` allows all of its data. */
export async function linkScene(options: ClusterOptions = {}): Promise<MemoryCluster> {
  const cluster = await openCluster({ backends: BACKENDS, background: true, ...options });
  await cluster.write("sys/mounts/secret", { type: "kv-v2" });
  await cluster.policy("link", ALL_DATA);
  return cluster;
}

/** Returns the options of requests with a new token. */
export async function clientWith(
  cluster: MemoryCluster,
  policies: readonly string[],
  options?: CallOptions,
): Promise<CallOptions> {
  return { ...options, token: (await cluster.createToken({ policies }, options)).token };
}

export async function currentVersion(cluster: MemoryCluster, key: string): Promise<unknown> {
  return (await cluster.read<Body | undefined>(`secret/metadata/${key}`))?.["current_version"];
}

/** Writes the link for the folder `app/`, and lets it run. */
export async function writeLink(
  cluster: MemoryCluster,
  fields: Body,
  options?: CallOptions,
): Promise<Body | undefined> {
  await cluster.write("secret/links/cloud", { folder: "app", policies: "link", ...fields }, options);
  return runLink(cluster, 2);
}

/** Runs the jobs that are due after this time, and returns the status of the link. */
export async function runLink(cluster: MemoryCluster, seconds = 61): Promise<Body | undefined> {
  await cluster.runTasks("scheduler");
  cluster.time.advance(seconds * 1000);
  await cluster.runTasks("scheduler");
  return cluster.read("secret/links/cloud");
}

/** Returns the outcomes of the steps that a job has recorded. */
export function jobRecords({ node }: MemoryCluster, actor = "link-cloud"): readonly AuditRecord[] {
  const all = node.auditRecords() as unknown as AuditRecord[];
  return all.filter(({ type, auth }) => type === "response" && auth?.display_name === actor);
}

/** Stores the link `cloud` in format 1, whose delegation has no origin. */
export function storeLinkInFormat1({ node }: MemoryCluster, mount = "secret/"): Promise<void> {
  return rewriteRow(node, { mount, path: "links/cloud" }, ({ delegation, ...link }) => ({
    ...link,
    format: 1,
    delegation: { ...(delegation as Body), origin: undefined },
  }));
}

/** Stores the rotation of a secret in format 1, whose webhook has no delegation. */
export function storeWebhookInFormat1({ node }: MemoryCluster, name: string): Promise<void> {
  return rewriteRow(node, { mount: "secret/", path: `rotations/${name}` }, ({ webhook, ...rotation }) => ({
    ...rotation,
    format: 1,
    webhook: { ...(webhook as Body), delegation: undefined },
  }));
}
