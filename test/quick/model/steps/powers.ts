/** The rights to hand access on. Every user has some of them, and a member of `on-call` has all until the membership ends. */

import { DEFAULT } from "../rules/origin.ts";
import type { Rule } from "../rules/policy.ts";
import type { World } from "../world.ts";
import { spellingsOf, type Write } from "../writes.ts";
import { inPlace, writeRules } from "./policies.ts";

/** The endpoints that move values, but no value other than a follower's. Every user has this policy. */
export const TOOLS = "tools";

const DELEGATIONS = ["secret/links/*", "secret/rotation/*", "followers/*"];

const POWERS = {
  children: () => updating("child", ""),
  "any token": () => [{ pattern: "auth/token/create", capabilities: ["update", "sudo"] }],
  orphans: () => updating("orphan", ""),
  "token roles": () => updating("token of a role", "*"),
  "secret IDs and invitations": () => [
    ...updating("secret ID", "ci"),
    { pattern: "identity/invitation/*", capabilities: ["update"] },
    { pattern: "auth/userpass/users/guest-*", capabilities: ["create", "update"] },
  ],
  leases: (world) => [inPlace(world, "leased/creds/*", ["read"])],
  delegations: (world) => DELEGATIONS.map((each) => inPlace(world, each, ["create", "update", "sudo"])),
  notices: () => [{ pattern: "sys/approvals/webhook", capabilities: ["update", "sudo"] }],
} satisfies Record<string, (world: World) => readonly Rule[]>;

type Power = keyof typeof POWERS;

export const ALL_POWERS = Object.keys(POWERS) as readonly Power[];

const USUAL_POWERS: readonly Power[] = ALL_POWERS.filter((each) => each !== "any token");

/** Returns the rules of the tools with these powers. */
export function toolRules(world: World, powers: readonly Power[] = ALL_POWERS): readonly Rule[] {
  return [
    ...["copy", "copy/*", "move", "move/*", "rotate/*"].map((each) => inPlace(world, `secret/${each}`, ["update"])),
    ...DELEGATIONS.map((each) => inPlace(world, each, ["create", "update"])),
    inPlace(world, "followers/*", ["read"]),
    { pattern: "sys/control-group/authorize", capabilities: ["update"] },
    ...powers.flatMap((power): readonly Rule[] => POWERS[power](world)),
  ];
}

export function writeTools(world: World, powers = USUAL_POWERS): Promise<void> {
  // The server has this policy from the start. The model needs only one of its rules.
  world.state.policies.set(DEFAULT, [{ pattern: "cubbyhole/*", capabilities: ["create", "read", "update"] }]);
  return writeRules(world, TOOLS, toolRules(world, powers));
}

function updating(write: Write, role: string): readonly Rule[] {
  return spellingsOf(write, "update", { role_name: role }).map(({ path }) => ({
    pattern: path,
    capabilities: ["update"],
  }));
}
