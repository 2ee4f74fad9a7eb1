/** Steps that wrap the response to a read, and unwrap it. */

import { present } from "@strongroom/runtime";
import { wrapOf } from "@strongroom/system/testing";
import fc from "fast-check";
import { notPredicted } from "../oracles/predicted.ts";
import { refusalOf } from "../rules/access.ts";
import type { Parcel } from "../rules/state.ts";
import { Violation } from "../violation.ts";
import { describe } from "../world.ts";
import { CLIENT, defineStep, KEY, type StepKind } from "./step.ts";
import { tokenIn } from "./tokens.ts";

/** Ends during the second wait. */
const TTL_SECONDS = 50;

class Wrapped {
  latest: Parcel | undefined;
}

export const WRAPPING_STEPS: readonly StepKind[] = [
  defineStep("wrap", {
    weight: 7,
    args: { client: CLIENT, key: KEY },
    async run(world, { client, key }) {
      const { state, cluster } = world;
      const [recipient, path] = [tokenIn(world, client), world.secret(key)];
      const access = { way: "unwrap", recipient, path } as const;
      const answer = await world.ask("read", path, { token: recipient.id, wrapTtlSeconds: TTL_SECONDS });
      if (answer.result === undefined) return world.expect(access, answer);
      const fault = refusalOf(state, access) ?? (await notPredicted(cluster, access));
      if (fault !== undefined) throw new Violation(`${describe(access)} got a wrapping token, but ${fault}`);
      const expiresMs = state.nowMs + TTL_SECONDS * 1000;
      world.part(Wrapped).latest = {
        kind: "parcel",
        id: wrapOf(answer.result).token,
        path,
        expiresMs,
        isOpened: false,
      };
    },
  }),
  defineStep("unwrap", {
    weight: 8,
    args: { at: fc.constantFrom("own namespace", "root namespace", "cubbyhole") },
    applies: (world) => world.part(Wrapped).latest !== undefined,
    async run(world, { at }) {
      const { cluster, place } = world;
      const parcel = present(world.part(Wrapped).latest, "a response is wrapped");
      const options = { token: parcel.id };
      const answer = await (at === "cubbyhole"
        ? cluster.send("read", `${place}cubbyhole/response`, options)
        : cluster.send("update", `${at === "own namespace" ? place : ""}sys/wrapping/unwrap`, options));
      // The oracles judge the parcel as it was before the request.
      world.expect({ way: "unwrap", recipient: { ...parcel }, path: parcel.path }, answer);
      parcel.isOpened ||= answer.result !== undefined;
    },
  }),
];
