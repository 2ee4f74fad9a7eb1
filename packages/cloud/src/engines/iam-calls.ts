/** The calls of engines to IAM, whose types keep reads and changes apart. */

import { boundedWait, OutsideChange } from "@strongroom/logical";
import { sleep } from "@strongroom/runtime";
import { type Iam, ignoreMissing, keysOf, withIam } from "../aws/clients.ts";
import type { AwsConnection } from "../aws/connection.ts";
import { accepted, type Work } from "./provider-calls.ts";

export type IamReader = Pick<Iam, Extract<keyof Iam, `get${string}` | `list${string}` | "config">>;

/** The time that the other servers of AWS get to learn of a key, and that running requests get to end. */
export const MARGIN_MS = 5000;

/** Throws `AwsError`. */
export function readIam<T>(
  connection: AwsConnection,
  signal: AbortSignal | undefined,
  read: (iam: IamReader) => Promise<T>,
): Promise<T> {
  return withIam(connection, boundedWait(signal).signal, read);
}

/** The outcome is that of the last call of `change`. Its error is an `AwsError`. */
export function changeIam<T>(
  connection: AwsConnection,
  signal: AbortSignal | undefined,
  change: (iam: Iam) => Promise<T>,
): OutsideChange<T> {
  return new OutsideChange(() => withIam(connection, boundedWait(signal).signal, change));
}

/** Makes one attempt, because a repetition could create a second key. */
export function createAccessKey(
  connection: AwsConnection,
  signal: AbortSignal,
  UserName: string | undefined,
): OutsideChange<ReturnType<typeof keysOf>> {
  const once = { ...connection, maxRetries: 0 };
  return changeIam(once, signal, async (iam) => keysOf((await iam.createAccessKey({ UserName })).AccessKey));
}

/**
 * Resolves when IAM has known the key of `connection` for `marginMs`. A denial shows that it knows the key. No other failure
 * shows that it never will, so the trial goes on until the work's time is over.
 */
export async function awaitAccessKey(
  work: Work,
  connection: AwsConnection,
  marginMs: number = MARGIN_MS,
): Promise<void> {
  const ask = (iam: IamReader) => ignoreMissing(iam.getUser(), /^(?:AccessDenied|NoSuchEntity)/);
  await accepted(work, () => readIam(connection, work.signal, ask), /^/);
  if (marginMs > 0) await sleep(work.timers, marginMs, work.signal);
}

/** Deletes access keys of a user by their IDs, in this order. A missing key is no error. */
export function deleteAccessKeys(
  connection: AwsConnection,
  signal: AbortSignal,
  { userName, ids }: { readonly userName: string; readonly ids: readonly string[] },
): OutsideChange<void> {
  return changeIam(connection, signal, async (iam) => {
    for (const id of ids) await ignoreMissing(iam.deleteAccessKey({ UserName: userName, AccessKeyId: id }));
  });
}
