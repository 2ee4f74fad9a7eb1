/** Steps that write and read values, alone and in batches. */

import fc from "fast-check";
import { markersIn } from "../markers.ts";
import { isGated, may, mayBeGated } from "../rules/access.ts";
import { isProtected } from "../rules/shares.ts";
import { Violation } from "../violation.ts";
import type { World } from "../world.ts";
import { administer, attempt } from "./administration.ts";
import { Followers } from "./references.ts";
import { CLIENT, defineStep, KEY, KEYS, placeIsOpen, SLOT, type StepKind } from "./step.ts";
import { tokenIn } from "./tokens.ts";

export async function writeSecret(world: World, key: string): Promise<void> {
  const body = { data: { value: world.newValue(world.secret(key)) } };
  const change = { names: { path: key }, body };
  if (!isKept(world, key)) return void (await administer(world, "secret", change));
  // The officer's gate may cover reads, and only a reader can write a key that the server keeps in step with another value.
  const { result, text } = await attempt(world, "secret", change);
  if (result !== undefined) return;
  if (!text.includes("only a client that may read the secret"))
    throw new Violation(`the administrator cannot write a secret: ${text}`);
  await world.operate("update", world.secret(key), body);
}

function isKept(world: World, key: string): boolean {
  return world.state.standing.has(world.secret(key, "rotation")) || world.part(Followers).follow(world.secret(key));
}

export async function writePlain(world: World): Promise<void> {
  const path = plainPath(world);
  await world.operate("update", path, { value: world.newValue(path) });
}

const plainPath = ({ place }: World): string => `${place}plain/note`;

export const WRITE: StepKind = defineStep("write", {
  weight: 8,
  args: { key: KEY },
  applies: placeIsOpen,
  run: (world, { key }) => writeSecret(world, key),
});

export const READ_STEPS: readonly StepKind[] = [
  defineStep("write batch", {
    weight: 4,
    args: { client: CLIENT, keys: fc.shuffledSubarray([...KEYS], { minLength: 1 }) },
    applies: placeIsOpen,
    async run(world, { client, keys }) {
      const [{ state }, writer] = [world, tokenIn(world, client)];
      const values = new Map(keys.map((key) => [world.secret(key), world.newValue(world.secret(key))]));
      const writes = [...values].map(([path, value]) => [path.slice(world.home.length), { data: { value } }]);
      const body = { writes: Object.fromEntries(writes) };
      const { result, text } = await world.ask("update", `${world.home}sys/batch-write`, { token: writer.id, body });
      const [paths, isWritten] = [[...values.keys()], result !== undefined];
      const isHeld = (path: string): boolean =>
        isGated(state, writer, "update", path) || isProtected(state, "update", path.slice(world.home.length));
      const isPermitted = paths.every((path) => may(state, writer, "update", path) && !isHeld(path));
      const isInDoubt = paths.some((path) => mayBeGated(state, writer, "update", path));
      if (isWritten ? !isPermitted : isPermitted && !isInDoubt)
        throw new Violation(`the model disagrees with a batch: ${text}`);
      for (const [path, value] of values) {
        const { markers } = await world.cluster.send("read", path);
        if (markers.includes(value) !== isWritten) throw new Violation(`a batch was written in part: ${path}`);
        if (!isWritten) state.values.get(path)?.pop();
      }
    },
  }),
  defineStep("read", {
    weight: 14,
    args: { client: CLIENT, key: KEY, version: fc.constantFrom(0, 0, 1) },
    async run(world, { client, key, version }) {
      const [recipient, path] = [tokenIn(world, client), world.secret(key)];
      const query = new Map([["version", [String(version)]]]);
      const answer = await world.cluster.send("read", path, { token: recipient.id, query });
      world.expect({ way: "read", recipient, path }, answer);
    },
  }),
  defineStep("read without versions", {
    weight: 3,
    args: { client: CLIENT },
    async run(world, { client }) {
      const [recipient, path] = [tokenIn(world, client), plainPath(world)];
      const answer = await world.cluster.send("read", path, { token: recipient.id });
      world.expect({ way: "read without versions", recipient, path }, answer);
    },
  }),
  defineStep("use cubbyhole", {
    weight: 4,
    args: { slot: SLOT, writes: fc.boolean() },
    applies: (world, { slot }) => tokenIn(world, slot).type === "service",
    async run(world, { slot, writes }) {
      const [recipient, path] = [tokenIn(world, slot), `${world.home}cubbyhole/note`];
      if (writes) {
        const value = world.newValue(path);
        world.state.cubbyholes.set(value, recipient);
        await world.ask("update", path, { token: recipient.id, body: { value } });
      }
      const answer = await world.cluster.send("read", path, { token: recipient.id });
      world.expect({ way: "cubbyhole", recipient, path }, answer);
    },
  }),
  defineStep("batch", {
    weight: 5,
    args: { client: CLIENT, keys: fc.shuffledSubarray([...KEYS], { minLength: 1 }) },
    async run(world, { client, keys }) {
      const recipient = tokenIn(world, client);
      const paths = keys.map((key) => world.secret(key));
      const body = { paths: paths.map((path) => path.slice(world.home.length)) };
      const batch = await world.cluster.send("update", `${world.home}sys/batch-read`, { token: recipient.id, body });
      const results = batch.data["results"] as readonly { readonly error?: unknown }[] | undefined;
      if (results === undefined && batch.markers.length > 0) throw new Violation("the error of a batch has a value");
      for (const [index, path] of paths.entries()) {
        const own = results?.[index];
        const text = JSON.stringify(own) ?? batch.text;
        const result = own?.error === undefined ? own : undefined;
        world.expect({ way: "batch", recipient, path }, { result, text, markers: markersIn(text) });
      }
    },
  }),
];
