/** A cluster with two users, and the steps that the tests of offboarding share. */
import { GoogleServer } from "@strongroom/cloud/testing";
import { Receiver } from "@strongroom/secrets/testing";
import type { MemoryCluster } from "@strongroom/system/testing";
import { authOf, type CallOptions, wireCode } from "@strongroom/system/testing";
import { afterEach, beforeEach } from "vitest";
import { ALL_DATA, type Body, LINK_ADMIN, linkScene, rule } from "./link-scene.ts";

const STAFF =
  ALL_DATA +
  LINK_ADMIN +
  rule("secret/rotation/*", "update", "sudo") +
  rule("auth/token/create*", "update") +
  rule("plain/*", "read");

export type List = readonly Body[];
interface Report extends Record<"logins" | "tokens" | "leases" | "standing" | "secrets" | "review", List> {
  readonly clean?: boolean;
  readonly problems: readonly string[];
  readonly not_searched: readonly string[];
  readonly verdict: Body;
}

export let world: MemoryCluster;
export let vault: GoogleServer;
export let receiver: Receiver;
export let webhook_url: string;

/** Gives each test of the calling file a cloud vault and a receiver of webhooks, and closes its cluster. */
export function offboardScene(): void {
  beforeEach(async () => {
    [vault, receiver] = [new GoogleServer(), new Receiver()];
    await vault.listen();
    webhook_url = await receiver.listen();
  });

  afterEach(async () => {
    await world.node.core.close();
    receiver.close();
    await vault.close();
  });
}

export async function start(options: CallOptions = {}): Promise<void> {
  world = await linkScene();
  if (options.namespace !== undefined) {
    await world.write(`sys/namespaces/${options.namespace}`);
    await world.write("sys/mounts/secret", { type: "kv-v2" }, options);
  }
  await world.policy("staff", STAFF, options);
  await world.write("sys/auth/userpass", { type: "userpass" }, options);
  for (const name of ["mia", "bob"]) {
    await world.write(`auth/userpass/users/${name}`, { password: "pw", token_policies: "staff,link" }, options);
  }
  await world.write("secret/data/db", { data: { user: "app", password: "first" } }, options);
  later();
}

/** Separates two steps by more than the clocks of two nodes may differ. */
export const later = (): void => world.time.jumpWall(10_000);

export async function tokenFrom(path: string, body: Body, options: CallOptions = {}) {
  const { token, accessor, entityId } = authOf(await world.node.call("update", path, { ...options, body }));
  return { ...options, token, accessor, entityId };
}

export const login = (name: string, options: CallOptions = {}) =>
  tokenFrom(`auth/userpass/login/${name}`, { password: "pw" }, { ...options, token: null });
export const works = async (client: CallOptions): Promise<boolean> =>
  (await wireCode(world.node.call("read", "auth/token/lookup-self", client))) === "ok";
export const plan = async (name: string, options?: CallOptions) =>
  (await world.read(`sys/offboard/${name}`, options)) as unknown as Report;
export const offboard = async (name: string, body: Body = {}, options?: CallOptions) =>
  (await world.write(`sys/offboard/${name}`, body, options)) as unknown as Report;
export const column = (list: List, ...names: readonly string[]): string[] =>
  list.map((item) => names.map((name) => String(item[name])).join(" ")).sort();

export async function read(client: CallOptions, ...paths: readonly string[]): Promise<void> {
  for (const path of paths) await world.read(path, client);
  later();
}

export async function due(options?: CallOptions): Promise<string[]> {
  const { items } = (await world.read("sys/expiring", options)) as { items: List };
  const exposed = items.filter(({ kind }) => kind === "due_secret");
  return column(exposed, "name");
}
