/** The ways in which a stored value leaves the server, or reaches a path that other policies protect. */

import type { Approval, Recipient } from "./rules/state.ts";

/** Maps each way to the routes that hand out the value, named as in `test/quick/routes`. A job has no route. */
export const WAYS = {
  read: ["kv2/data/*path"],
  "read without versions": ["kv/*path"],
  "read from a snapshot": ["kv2/data/*path"],
  cubbyhole: ["cubbyhole/*path"],
  batch: ["sys/batch-read"],
  watch: ["sys/watch/*path"],
  unwrap: ["sys/wrapping/unwrap", "cubbyhole/*path"],
  "approved read": ["sys/wrapping/unwrap"],
  copy: ["kv2/copy/*path", "kv2/copy"],
  move: ["kv2/move/*path", "kv2/move"],
  recover: ["kv2/data/*path"],
  link: [],
  webhook: [],
  reference: [],
} as const satisfies Record<string, readonly string[]>;

export type Way = keyof typeof WAYS;

/** These ways move a value within the server, and do not show it to the client. */
export const UNSEEN: readonly Way[] = ["copy", "move", "recover", "reference"];

/** A recipient's attempt to get the value at a path. */
export interface Access {
  readonly way: Way;
  readonly recipient: Recipient;
  /** The path that a read of the value has in the root namespace, such as `team/secret/data/app/db`. */
  readonly path: string;
  /** The folder of the secret's mount in which the server found its name, if the recipient did not name the secret. */
  readonly foundIn?: string | undefined;
  /** Set if the access runs a read that a gate has held. */
  readonly approval?: Approval;
}

/** A value that has left. */
export interface Exit extends Access {
  readonly marker: string;
  /** The number of audit records that were written before it left. */
  readonly recordCount: number;
}
