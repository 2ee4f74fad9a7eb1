/**
 * Steps that share folders, through the code of the command and the console. The model reads the policies and groups that
 * they write, and then compares what each token may do with what it could do before.
 */

import {
  endApproval,
  type Folder,
  folderOf,
  moveShares,
  requireApproval,
  SharingError,
  share,
  shareWithApplication,
  unshare,
} from "@strongroom/sharing";
import fc from "fast-check";
import { endOfToken, isGated, may } from "../rules/access.ts";
import { policiesOf, rulesOf } from "../rules/origin.ts";
import { type Capability, denies, gates, grants, type Rule } from "../rules/policy.ts";
import type { Entity, Token } from "../rules/state.ts";
import { sharingApi } from "../server/sharing-api.ts";
import { Violation } from "../violation.ts";
import { nameOf, type Part, type World } from "../world.ts";
import { entityOf } from "./people.ts";
import { PATTERN, writePolicy } from "./policies.ts";
import { defineStep, hasEntity, homeIsOpen, KEYS, POLICY, SLOT, type StepKind, USER } from "./step.ts";
import { Slots } from "./tokens.ts";

const PREFIX = "share/";
const FOLDER = fc.constantFrom("app/", "app/", "app/deep/", "misc/");
const ROLE = fc.constantFrom("viewer", "editor");
const WHO = fc.constantFrom("ann", "bob", "ann", "bob", "staff");
/** Shorter than the step `wait`. */
const TTL_SECONDS = 20;

/** What one token may do with one secret. */
interface Right {
  readonly token: Token;
  readonly key: string;
  readonly capability: Capability;
  readonly state: "denied" | "lacking" | "gated" | "open";
}

interface GroupBody {
  readonly id: string;
  readonly policies: readonly string[];
  readonly member_entity_ids: readonly string[] | null;
  readonly member_group_ids: readonly string[] | null;
  readonly temporary_members?: Readonly<Record<string, string>>;
}

class Shares implements Part {
  /** The times at which the timed shares must end, by the name of their group. */
  readonly ends = new Map<string, number>();
  /** The names of the policies, by folder, ID of the recipient and role. */
  readonly names = new Map<string, string>();
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  /** Copies the policies and groups of all shares into the model. */
  async afterStep(): Promise<void> {
    const { state, home, tally } = this.#world;
    const { data } = await this.#world.ask("list", `${home}sys/policies/detailed/acl/`);
    const stored = Object.entries(data["key_info"] as Record<string, { policy: string }>).filter(([name]) =>
      name.startsWith(PREFIX),
    );
    for (const table of [state.policies, state.groups])
      for (const name of table.keys()) if (name.startsWith(PREFIX)) table.delete(name);
    this.names.clear();
    for (const [name, { policy }] of stored) {
      state.policies.set(name, rulesIn(policy));
      const { folder, to, role } = JSON.parse(/\{.*/.exec(policy)?.[0] ?? "") as {
        folder: string;
        to: { id: string };
        role: string;
      };
      // A move can bring a second share of the same kind to a folder. The command then changes the first.
      const key = `${folder} ${to.id} ${role}`;
      if (!this.names.has(key)) this.names.set(key, name);
      const group = (await this.#world.ask("read", `${home}identity/group/name/${name}`)).data as Partial<GroupBody>;
      const ids = [...(group.member_entity_ids ?? []), ...Object.keys(group.temporary_members ?? {})];
      const own = state.tokens.flatMap(({ entity }) => (entity !== undefined && ids.includes(entity.id) ? entity : []));
      const nested = [...state.groups.values()].filter(({ id }) => group.member_group_ids?.includes(id));
      state.groups.set(name, {
        id: group.id ?? "",
        policies: group.policies ?? [],
        members: [...own, ...nested.flatMap(({ members }) => members)],
      });
    }
    for (const [name, endMs] of this.ends) {
      if (state.nowMs < endMs) continue;
      if (state.groups.get(name)?.members.length) throw new Violation(`the share ${name} outlasts its time`);
      this.ends.delete(name);
      tally.reached("a share ends by itself");
    }
  }
}

export const SHARING_STEPS: readonly StepKind[] = [
  defineStep("grant little", {
    weight: 12,
    args: {
      name: POLICY,
      grants: fc.dictionary(PATTERN, fc.constantFrom("deny", "read", "write", "gated"), { minKeys: 1, maxKeys: 2 }),
    },
    applies: homeIsOpen,
    run: (world, { name, grants }) => writePolicy(world, name, grants),
  }),
  defineStep("share", {
    weight: 30,
    args: { at: FOLDER, who: WHO, role: ROLE, isTimed: fc.boolean(), copiesRights: fc.boolean() },
    applies: (world, { who }) => idOf(world, who) !== undefined,
    async run(world, { at, who, role, isTimed, copiesRights }) {
      const [{ state }, { ends, names }] = [world, world.part(Shares)];
      const isTheirs = ({ token, key }: Right): boolean =>
        membersOf(world, who).includes(token.entity as Entity) && key.startsWith(at);
      const wish = {
        folder: folderAt(world, at),
        name: idOf(world, who) ?? "",
        role,
        copiesRights,
        ttlSeconds: isTimed ? TTL_SECONDS : 0,
      };
      const copies = copiesOfRights(world);
      const { outcome, changes, after } = await watching(world, (api) => share(api, wish));
      if (outcome instanceof SharingError) {
        if (outcome.message.includes("denies")) world.tally.reached("a share is refused under a deny");
        return;
      }
      for (const [was, now] of changes) {
        const isGain = was.state === "lacking";
        const isOfRole = isTheirs(now) && (role === "editor" || now.capability === "read");
        // A copy of a person's rights reaches all of the person's tokens. Sharing again restores what the share overrode.
        const isOwn = copiesOfRights(world).length > 0 || gives(world, handWritten(world, now.token), now);
        if (isGain && !isOfRole && !(isTheirs(now) && isOwn)) throw violation("a share gives too much", now);
        if (was.state === "denied" || (was.state === "gated" && now.state === "open" && hasOwnGate(world, now)))
          throw violation("a share lifts a deny or a gate", now);
        const isReplaced = outcome.notes.some((note) => note.includes("replaces")) && isTheirs(now);
        if (now.state === "lacking" && !isReplaced && !wasOnlyCopy(world, now, copies))
          throw violation("a share takes a right away", now);
        if (isGain) world.tally.reached("a share gives access");
      }
      const lacking = after.find(
        (right) =>
          isTheirs(right) &&
          right.capability === "read" &&
          right.state === "lacking" &&
          !hasRuleBelow(world, right, at),
      );
      if (lacking !== undefined && !outcome.notes.some((note) => /leaves out what|would lose rights/.test(note)))
        throw violation("a share gives too little", lacking);
      const name = names.get(`${wish.folder.path} ${wish.name} ${role}`);
      if (name !== undefined && isTimed) ends.set(name, state.nowMs + 1000 * TTL_SECONDS);
      else if (name !== undefined) ends.delete(name);
    },
  }),
  defineStep("unshare", {
    weight: 10,
    args: { at: FOLDER, who: WHO },
    applies: (world, { who }) => idOf(world, who) !== undefined,
    async run(world, { at, who }) {
      const { outcome, after } = await watching(world, (api) =>
        unshare(api, { folder: folderAt(world, at), name: idOf(world, who) ?? "" }),
      );
      if (outcome instanceof SharingError) throw new Violation(`a share cannot be taken back: ${outcome.message}`);
      const left = after.find(
        ({ token, key, state }) =>
          membersOf(world, who).includes(token.entity as Entity) &&
          key.startsWith(at) &&
          (state === "open" || state === "gated"),
      );
      if (left !== undefined && outcome.verdict?.answer === "yes") throw violation("another way is not named", left);
    },
  }),
  defineStep("share with an application", {
    weight: 5,
    args: { at: FOLDER, slot: SLOT },
    async run(world, { at, slot }) {
      const { state, home } = world;
      const [folder, name] = [folderAt(world, at), `app-${slot}`];
      const ended = await watching(world, (api) => unshare(api, { folder, name: `application:${name}` }));
      if (ended.outcome instanceof SharingError) throw new Violation(ended.outcome.message);
      for (const token of state.tokens)
        if (token.policies.some((each) => each.startsWith(PREFIX) && !state.policies.has(each))) token.isRevoked = true;
      const api = sharingApi(world.cluster.nodes[0], home);
      const made = await shareWithApplication(api, { folder, name, role: "viewer", method: "token", environment: {} });
      const id = made.credential.token ?? "";
      const { data } = await world.ask("read", `${home}auth/token/lookup-self`, { token: id });
      const [accessor, policies] = [data["accessor"] as string, data["policies"] as string[]];
      const expiresMs = state.nowMs + 1000 * (made.ttlSeconds ?? 0);
      const token: Token = {
        kind: "token",
        type: "service",
        id,
        accessor,
        namespace: home,
        policies,
        expiresMs,
        issuer: "a share",
        bounds: [],
        isRevoked: false,
      };
      state.tokens.push(token);
      world.part(Slots).tokens.set(slot, token);
      await world.part(Shares).afterStep();
      const wrong = rightsOf(world).find(
        (each) =>
          each.token === token && (each.state === "open") !== (each.capability === "read" && each.key.startsWith(at)),
      );
      if (wrong !== undefined) throw violation("an application has other rights than its folder", wrong);
    },
  }),
  defineStep("switch approval", {
    weight: 12,
    args: { at: FOLDER, user: USER, isOn: fc.constantFrom(true, true, false) },
    applies: hasEntity,
    async run(world, { at, user, isOn }) {
      const wish = { folder: folderAt(world, at), approvers: [entityOf(world, user).id] };
      const { outcome, changes } = await watching(world, (api) => (isOn ? requireApproval : endApproval)(api, wish));
      if (outcome instanceof SharingError) return;
      for (const [was, now] of changes) {
        if (was.state === "denied") throw violation("the switch lifts a deny", now);
        if (now.state === "gated" && now.capability === "update")
          world.tally.reached("a folder's switch gates a write");
      }
    },
  }),
  defineStep("move shares", {
    weight: 3,
    args: { ends: fc.shuffledSubarray(["app/deep/", "misc/"], { minLength: 2 }) },
    async run(world, { ends: [from = "", to = ""] }) {
      const { changes } = await watching(world, (api) =>
        moveShares(api, { from: folderAt(world, from), to: folderAt(world, to) }),
      );
      const lifted = changes.find(([was, now]) => was.state === "denied" && now.key.startsWith(to));
      if (lifted !== undefined) throw violation("a moved share lifts a deny", lifted[1]);
    },
  }),
];

/** Runs a change, and returns the rights that differ after it. A refusal must change none. */
async function watching<T>(
  world: World,
  change: (api: ReturnType<typeof sharingApi>) => Promise<T>,
): Promise<{ outcome: T | SharingError; changes: readonly (readonly [Right, Right])[]; after: readonly Right[] }> {
  const shares = world.part(Shares);
  const before = rightsOf(world);
  const outcome = await change(sharingApi(world.cluster.nodes[0], world.home)).catch((error: unknown) => {
    if (error instanceof SharingError) return error;
    throw error;
  });
  await shares.afterStep();
  const after = rightsOf(world);
  const changes = before.flatMap((was, i) =>
    after[i] === undefined || after[i].state === was.state ? [] : [[was, after[i]] as const],
  );
  if (outcome instanceof SharingError && changes[0] !== undefined)
    throw violation("a refused change has an effect", changes[0][1]);
  return { outcome, changes, after };
}

function rightsOf(world: World): readonly Right[] {
  const { state } = world;
  const stateOf = (token: Token, capability: Capability, path: string): Right["state"] => {
    if (may(state, token, capability, path)) return isGated(state, token, capability, path) ? "gated" : "open";
    return denies(rulesOf(state, policiesOf(state, token)), path.slice(world.home.length)) ? "denied" : "lacking";
  };
  return state.tokens
    .filter((token) => endOfToken(state, token) === undefined)
    .flatMap((token) =>
      KEYS.flatMap((key) =>
        (["read", "update"] as const).map((capability) => ({
          token,
          key,
          capability,
          state: stateOf(token, capability, world.secret(key)),
        })),
      ),
    );
}

/** True if the hand-written policies of the token gate the right. A share may gate more, and another share need not. */
function hasOwnGate(world: World, { token, key, capability }: Right): boolean {
  return gates(handWritten(world, token), capability, world.secret(key).slice(world.home.length));
}

/** The rules of each policy that repeats wider rights. */
function copiesOfRights({ state }: World): readonly (readonly Rule[])[] {
  return [...state.policies].flatMap(([name, rules]) => (name.includes("-kept-") ? [rules] : []));
}

/** True if one of `copies` gave the right, and the policy that it came from no longer does. A share need not keep it. */
function wasOnlyCopy(world: World, right: Right, copies: readonly (readonly Rule[])[]): boolean {
  return copies.some((rules) => gives(world, rules, right)) && !gives(world, handWritten(world, right.token), right);
}

function gives(world: World, rules: readonly Rule[], { key, capability }: Right): boolean {
  return grants(rules, capability, world.secret(key).slice(world.home.length));
}

function handWritten({ state }: World, token: Token): readonly Rule[] {
  return rulesOf(
    state,
    policiesOf(state, token).filter((name) => !name.startsWith(PREFIX)),
  );
}

/** True if a hand-written rule of the token is narrower than the folder, and so still applies. */
function hasRuleBelow(world: World, { token }: Right, folder: string): boolean {
  const start = world.secret(folder).slice(world.home.length);
  return handWritten(world, token).some(({ pattern }) => pattern.startsWith(start) && pattern !== `${start}*`);
}

function rulesIn(text: string): readonly Rule[] {
  return text
    .split(/^path /m)
    .slice(1)
    .map((block) => {
      const gated = [...block.matchAll(/controlled_capabilities = (\[.*\])/g)].flatMap(
        ([, list = ""]) => JSON.parse(list) as Capability[],
      );
      return {
        pattern: JSON.parse(block.slice(0, block.indexOf(" {"))) as string,
        capabilities: JSON.parse(/^ {2}capabilities = (.*)$/m.exec(block)?.[1] ?? "") as Capability[],
        gate: gated.length === 0 ? undefined : { approvers: "", capabilities: gated },
      };
    });
}

/** The shares are those of the users' namespace, also if the secrets lie below it. */
function folderAt({ home, place }: World, name: string): Folder {
  return folderOf({ mount: `${place.slice(home.length)}secret/`, hasVersions: true }, name);
}

function idOf({ state }: World, who: string): string | undefined {
  return (state.entities.get(who) ?? state.groups.get(who))?.id;
}

function membersOf({ state }: World, who: string): readonly Entity[] {
  const entity = state.entities.get(who);
  return entity === undefined ? (state.groups.get(who)?.members ?? []) : [entity];
}

function violation(fault: string, { token, capability, key, state }: Right): Violation {
  return new Violation(`${fault}: ${capability} of ${key} is ${state} for ${nameOf(token)}`);
}
