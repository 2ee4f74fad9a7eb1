/** The steps that several scenarios share. */
import { expect } from "vitest";
import type { Client } from "./library.ts";

export const SELF = { path: "auth/token/lookup-self" };

export const codeOf = (call: Promise<unknown>) => call.then(String, (error: { code: string }) => error.code);
export const times = <T>(count: number, work: (index: number) => Promise<T>) =>
  Promise.all(Array.from({ length: count }, (_, index) => work(index)));
export const upTo = (last: number) => Array.from({ length: last }, (_, index) => index + 1);
export const changes = async (client: Client) => (await client.events()).filter(({ type }) => type !== "bookmark");

/** A concurrent test passes its own `expect`. */
export async function startWatch(client: Client, path: string, { poll } = expect): Promise<void> {
  await client.watch({ path });
  await poll(async () => (await client.events())[0]?.type).toBe("bookmark");
}
