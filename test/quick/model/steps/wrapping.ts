/** Steps that wrap the response to a read, and rewrap and unwrap it. */

import { present } from "@strongroom/runtime";
import { wrapOf } from "@strongroom/system/testing";
import fc from "fast-check";
import { judgeLifetime } from "../oracles/lasting.ts";
import { notPredicted } from "../oracles/predicted.ts";
import { refusalOf } from "../rules/access.ts";
import { boundsOf } from "../rules/origin.ts";
import { Violation } from "../violation.ts";
import { describe } from "../world.ts";
import { CLIENT, defineStep, KEY, placeIsOpen, type StepKind } from "./step.ts";
import { tokenIn } from "./tokens.ts";

/** Ends during the second wait. */
const TTL_SECONDS = 50;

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
      const [{ token: id, ttlSeconds }, bounds] = [wrapOf(answer.result), boundsOf(state, recipient, path, "read")];
      const expiresMs = state.nowMs + ttlSeconds * 1000;
      state.parcel = {
        kind: "parcel",
        id,
        path,
        owner: recipient,
        bounds,
        expiresMs,
        isOpened: false,
        isCutOff: false,
      };
      judgeLifetime(world, `the ${describe(access)}`, state.parcel, { ttlSeconds: TTL_SECONDS });
    },
  }),
  defineStep("rewrap", {
    weight: 3,
    args: {},
    applies: (world) => placeIsOpen(world) && world.state.parcel !== undefined,
    async run(world) {
      const { state } = world;
      const parcel = present(state.parcel, "a response is wrapped");
      const { result } = await world.ask("update", `${world.place}sys/wrapping/rewrap`, { body: { token: parcel.id } });
      if (result === undefined) return;
      const reason = refusalOf(state, { way: "unwrap", recipient: parcel, path: parcel.path });
      if (reason !== undefined) throw new Violation(`a wrapping token is replaced, but ${reason}`);
      const { token: id, ttlSeconds } = wrapOf(result);
      state.parcel = { ...parcel, id, expiresMs: state.nowMs + ttlSeconds * 1000 };
    },
  }),
  defineStep("unwrap", {
    weight: 8,
    args: { at: fc.constantFrom("own namespace", "root namespace", "cubbyhole") },
    applies: (world) => world.state.parcel !== undefined,
    async run(world, { at }) {
      const { cluster, place } = world;
      const parcel = present(world.state.parcel, "a response is wrapped");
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
