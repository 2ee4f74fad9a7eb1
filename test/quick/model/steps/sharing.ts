/**
 * Steps that share folders, through the code of the command and the console. After each step of any kind, the server must
 * decide as the model does. There a share only adds, inside its folder and for its holder, and no order of steps matters.
 */

import { readFileSync } from "node:fs";
import {
  type Application,
  endApproval,
  type Folder,
  folderOf,
  moveShares,
  requireApproval,
  SharingError,
  share,
  shareWithApplication,
  unshare,
} from "@strongroom/workflows/shares";
import fc from "fast-check";
import { endOfToken, isGated, may, mayBeGated } from "../rules/access.ts";
import { grantsTo, ON_CALL, policiesOf, rulesOf } from "../rules/origin.ts";
import { denies, grants } from "../rules/policy.ts";
import { isProtected } from "../rules/shares.ts";
import type { Share, Token } from "../rules/state.ts";
import { sharingApi } from "../server/sharing-api.ts";
import { Violation } from "../violation.ts";
import { nameOf, type Part, type World } from "../world.ts";
import { entityOf } from "./people.ts";
import { PATTERN, writePolicy } from "./policies.ts";
import { defineStep, hasEntity, homeIsOpen, KEYS, POLICY, SLOT, type StepKind, USER } from "./step.ts";
import { Slots } from "./tokens.ts";

/** These folders have a secret only while they move. */
const BOXES = ["app/box/", "misc/box/"];
const FOLDER = fc.constantFrom("app/", "app/", "app/deep/", "misc/", ...BOXES);
const ROLE = fc.constantFrom("viewer", "editor");
const ANY_ROLE = fc.constantFrom("viewer", "proposer", "editor");
const WHO = fc.constantFrom("ann", "bob", "ann", "bob", "staff", ON_CALL);
/** Shorter than the step `wait`. */
const TTL_SECONDS = 20;

const AS_TOKEN = { method: "token", environment: {} } as const;
const GUIDE = readFileSync(new URL("../../../../docs/guides/access/sharing.md", import.meta.url), "utf8");
const LEAD = /```hcl\n([^`]+)```/.exec(GUIDE)?.[1] ?? "";

/** What one token may do with one secret. */
interface Right {
  readonly token: Token;
  readonly key: string;
  readonly capability: "read" | "update";
  readonly state: "denied" | "lacking" | "gated" | "open";
}

interface Lead {
  readonly api: ReturnType<typeof sharingApi>;
  readonly token: string;
}

class Shares implements Part {
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  async afterStep(): Promise<void> {
    const world = this.#world;
    const { state, home, tally } = world;
    if (state.shares.some(({ endMs }) => endMs <= state.nowMs)) tally.reached("a share ends by itself");
    state.shares = state.shares.filter(({ endMs }) => state.nowMs < endMs);
    const byToken = [...Map.groupBy(rightsOf(world), ({ token }) => token).values()];
    // The tokens take turns, since a wrong right lasts.
    for (const right of byToken[world.steps % byToken.length] ?? []) {
      const { token, key, capability: operation } = right;
      const path = `secret/data/${key}`;
      const { reason } = await world.operate("update", `${home}sys/policies/explain`, {
        token: token.id,
        path,
        operation,
      });
      const found = { granted: "open", approval: "gated", "explicit-deny": "denied" }[String(reason)] ?? "lacking";
      if (found !== right.state) throw violation(`the server says ${found}, but`, right);
      const shared = rulesOf(state, grantsTo(state, token)).filter(({ adds }) => adds);
      if (operation === "read") await this.#compareKeys(right, grants(shared, "read", path));
      if (!grants(shared, operation, path)) continue;
      tally.reached(found === "denied" ? "a deny holds against a share" : "a share gives access");
      if (found === "gated" && operation === "update") tally.reached("a folder's switch gates a write");
    }
  }

  /** A proposer sees the keys in its folder, and no others. `World.ask` fails for a value in the answer. */
  async #compareKeys(right: Right, isSharedForReads: boolean): Promise<void> {
    const { state, tally } = this.#world;
    const { token, key } = right;
    const hasProposer = state.shares.some(({ role }) => role === "proposer");
    const path = this.#world.secret(key, "subkeys");
    if (!hasProposer || isSharedForReads || mayBeGated(state, token, "read", path)) return;
    const { code } = await this.#world.ask("read", path, { token: token.id, query: new Map([["depth", ["1"]]]) });
    const sees = code === "";
    if (sees !== may(state, token, "read", path))
      throw violation(`the server ${sees ? "shows" : "hides"} the keys, and`, right);
    if (sees && right.state === "lacking") tally.reached("a proposer sees keys, and no value");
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
    args: { at: FOLDER, who: WHO, role: ANY_ROLE, isTimed: fc.boolean() },
    applies: (world, { who }) => holdersNamed(world, who).length > 0,
    async run(world, { at, who, role, isTimed }) {
      const { state } = world;
      const own = sharesOf(world, at, holdersNamed(world, who));
      const lasts = (wanted: Share["role"]): boolean =>
        own.some((each) => each.role === wanted && each.endMs === Infinity);
      const wish = { folder: folderAt(at), name: who, role, ttlSeconds: isTimed ? TTL_SECONDS : 0 };
      const refusal = await share(apiOf(world), wish).then(() => undefined, refusalOf);
      const isForbidden = (isTimed && lasts(role)) || state.entities.get(who)?.isDisabled === true;
      if (isForbidden !== (refusal !== undefined)) throw new Violation(`a share is ${refusal ?? "not refused"}`);
      if (isForbidden) return;
      const replaces = (other: Share): boolean => !isTimed && (role === "editor" || other.endMs === Infinity);
      const endMs = isTimed ? state.nowMs + 1000 * TTL_SECONDS : Infinity;
      replace(
        world,
        own.filter((each) => replaces(each) || each.role === role),
        { folder: at, role, holder: holdersNamed(world, who)[0] ?? "", endMs },
      );
    },
  }),
  defineStep("unshare", {
    weight: 14,
    args: { at: FOLDER, who: WHO },
    applies: (world, { who }) => holdersNamed(world, who).length > 0,
    async run(world, { at, who }) {
      const holders = holdersNamed(world, who);
      const { verdict } = await unshare(apiOf(world), { folder: folderAt(at), name: who });
      replace(world, sharesOf(world, at, holders));
      const isTheirs = ({ token }: Right): boolean =>
        [...grantsTo(world.state, token), token.hasOnlyNamed ? "" : (token.entity?.id ?? "")].some((name) =>
          holders.includes(name),
        );
      const left = rightsOf(world).find(
        (each) => isTheirs(each) && each.key.startsWith(at) && (each.state === "open" || each.state === "gated"),
      );
      if (left !== undefined && verdict?.answer !== "no") throw violation("another way is not named", left);
    },
  }),
  defineStep("share with an application", {
    weight: 3,
    args: { at: FOLDER, slot: SLOT },
    async run(world, { at, slot }) {
      const wish = { folder: folderAt(at), name: `app-${world.steps}`, role: "viewer", ...AS_TOKEN } as const;
      const holder = await keepApplication(world, await shareWithApplication(apiOf(world), wish), slot);
      replace(world, [], { folder: at, role: "viewer", holder, endMs: Infinity });
    },
  }),
  defineStep("let a lead connect an application, and again after it has got a further folder", {
    weight: 10,
    args: { own: FOLDER, at: FOLDER, further: FOLDER, role: ROLE, slot: SLOT },
    async run(world, { own, at, further, role, slot }) {
      const [operator, { api: lead, token }] = [apiOf(world), await leadOf(world, own)];
      const wish = { folder: folderAt(at), name: `app-${world.steps}`, role, ...AS_TOKEN };
      const connect = async (isAllowed: boolean): Promise<string | undefined> => {
        const made = await shareWithApplication(lead, wish).catch((error: unknown) => {
          if (![400, 403].includes((error as { status?: number }).status ?? 0)) throw error;
        });
        if (isAllowed !== (made !== undefined))
          throw new Violation(`the lead of ${own} ${isAllowed ? "gets no" : "gets a"} credential in ${at}`);
        world.tally.reached(made ? "a lead connects an application" : "a lead is refused a credential");
        return made ? await keepApplication(world, made, slot) : undefined;
      };
      const holder = await connect(at.startsWith(own));
      await requireConfined(world, { api: lead, token }, { own, wish });
      if (holder === undefined) return;
      replace(world, [], { folder: at, role, holder, endMs: Infinity });
      if (further === at) return;
      await share(operator, { folder: folderAt(further), name: `policy:${holder}`, role: "viewer" });
      replace(world, [], { folder: further, role: "viewer", holder, endMs: Infinity });
      await connect(further.startsWith(at));
    },
  }),
  defineStep("switch approval", {
    weight: 12,
    args: { at: FOLDER, user: USER, isOn: fc.constantFrom(true, true, false) },
    applies: hasEntity,
    async run(world, { at, user, isOn }) {
      const holder = entityOf(world, user).id;
      await (isOn ? requireApproval : endApproval)(apiOf(world), { folder: folderAt(at), approvers: [holder] });
      const former = world.state.shares.filter(({ folder, role }) => folder === at && role === "approver");
      replace(world, former, ...(isOn ? [{ folder: at, role: "approver", holder, endMs: Infinity } as const] : []));
    },
  }),
  defineStep("move folder", {
    weight: 8,
    args: { ends: fc.shuffledSubarray(BOXES, { minLength: 2 }), takes: fc.boolean() },
    async run(world, { ends: [from = "", to = ""], takes }) {
      const [api, before] = [apiOf(world), rightsOf(world)];
      await world.operate("update", world.secret(`${from}key`), { data: {} });
      const body = { destination: `secret/${to}`, recursive: true };
      const { warnings } =
        (await api.send({ operation: "update", path: `secret/move/${from.slice(0, -1)}`, body })) ?? {};
      await world.operate("delete", world.secret(`${to}key`, "metadata"));
      const stay = (warnings ?? []).some((warning) => warning.includes("have not moved"));
      const take = () => moveShares(api, { from: folderAt(from), to: folderAt(to) }).then(() => undefined, refusalOf);
      if (stay && (!takes || (await take()) !== undefined)) return;
      for (const each of world.state.shares) if (each.folder === from) each.folder = to;
      const was = ({ token, capability }: Right, folder: string) =>
        before.find((each) => each.token === token && each.capability === capability && each.key === `${folder}key`)
          ?.state;
      const freed = rightsOf(world).find(
        (now) =>
          now.key === `${to}key` && now.state === "open" && was(now, to) === "lacking" && was(now, from) === "denied",
      );
      if (!stay && freed !== undefined) throw violation("a moved share escapes a deny", freed);
    },
  }),
  defineStep("write shares anew by their names, as an import does", {
    weight: 3,
    args: {},
    async run(world) {
      const { key_info: all } = await world.operate("list", `${world.home}sys/shares/`);
      for (const [name, { expiration, holder }] of Object.entries(
        all as Record<string, { expiration: string; holder: { state: string } }>,
      )) {
        if (holder.state === "deleted") continue;
        await world.operate("delete", `${world.home}sys/shares/${name}`);
        await world.operate("update", `${world.home}sys/shares/${name}`, { expiration });
      }
    },
  }),
];

/** From the first call on, each step ends with a comparison. */
function apiOf(world: World): ReturnType<typeof sharingApi> {
  world.part(Shares);
  return sharingApi(world.cluster.nodes[0], world.home);
}

/** Gives a slot the application's token, so that later steps use it and compare its rights. Returns its only policy. */
async function keepApplication(world: World, made: Application, slot: string): Promise<string> {
  const { state, home } = world;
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
  if (policies.length !== 1) throw new Violation(`an application has the policies ${policies.join(", ")}`);
  return policies[0] ?? "";
}

/** Returns a client with only the policy that the guide on sharing gives a lead. */
async function leadOf(world: World, folder: string): Promise<Lead> {
  const name = `lead-${world.steps}`;
  await world.operate("update", `${world.home}sys/policies/acl/${name}`, { policy: LEAD.replaceAll("shop/", folder) });
  const body = { policies: [name], no_default_policy: true };
  const { auth } = (await apiOf(world).send({ operation: "update", path: "auth/token/create", body })) ?? {};
  const token = auth?.client_token ?? "";
  return { api: sharingApi(world.cluster.nodes[0], world.home, token), token };
}

/** Outside of the own folder, a lead can give no share to itself or to an application, take none back, and reach no secret. */
async function requireConfined(
  world: World,
  { api, token }: Lead,
  { own, wish }: { readonly own: string; readonly wish: { readonly name: string; readonly role: string } },
): Promise<void> {
  for (const key of KEYS.filter((each) => !each.startsWith(own))) {
    const start = `sys/shares/secret/${key.slice(0, key.lastIndexOf("/") + 1)}${wish.role}:`;
    const calls = [
      { operation: "update", path: `${start}policy:lead-${world.steps}`, body: {} },
      { operation: "update", path: `${start}application:${wish.name}`, body: { credential: "github", subject: "1" } },
      { operation: "delete", path: `${start}ann` },
    ] as const;
    for (const call of calls) {
      const status = await api.send(call).then(
        () => 200,
        (error: unknown) => (error as { status?: number }).status,
      );
      if (status !== 403) throw new Violation(`the lead of ${own} gets ${status} for ${call.operation} ${call.path}`);
    }
    const asked = { token, path: `secret/data/${key}`, operation: "read" };
    const { reason } = await world.operate("update", `${world.home}sys/policies/explain`, asked);
    if (reason === "granted") throw new Violation(`the lead of ${own} reads ${key}`);
  }
}

function refusalOf(error: unknown): string {
  if (error instanceof SharingError) return `refused: ${error.message}`;
  throw error;
}

function sharesOf({ state }: World, at: string, holders: readonly string[]): readonly Share[] {
  return state.shares.filter(
    ({ folder, role, holder }) => folder === at && role !== "approver" && holders.includes(holder),
  );
}

function replace({ state }: World, removed: readonly Share[], ...added: readonly Share[]): void {
  state.shares = [...state.shares.filter((each) => !removed.includes(each)), ...added];
}

/** Looks at the tokens that clients have at hand. */
function rightsOf(world: World): readonly Right[] {
  const { state } = world;
  const mayWithOnly = ({ policies }: Token, capability: Right["capability"], path: string): boolean => {
    const rules = rulesOf(state, policies);
    return [rules, rules.filter(({ adds }) => adds)].some((each) => grants(each, capability, path));
  };
  const stateOf = (token: Token, capability: Right["capability"], path: string): Right["state"] => {
    const isHeld = isProtected(state, capability, path.slice(world.home.length));
    if (may(state, token, capability, path))
      return isHeld || isGated(state, token, capability, path) ? "gated" : "open";
    const [rules, own] = [rulesOf(state, policiesOf(state, token)), path.slice(world.home.length)];
    const shared = rules.filter(({ adds }) => adds);
    const isWithheld = token.hasOnlyNamed && !mayWithOnly(token, capability, own);
    // Only a deny can stop a share, even one that another rule outranks.
    return denies(rules, own) || (grants(shared, capability, own) && !isWithheld) ? "denied" : "lacking";
  };
  return [...world.part(Slots).tokens.values()]
    .filter((token) => state.tokens.includes(token) && endOfToken(state, token) === undefined)
    .flatMap((token) =>
      [...KEYS, ...BOXES.map((box) => `${box}key`)].flatMap((key) =>
        (["read", "update"] as const).map((capability) => ({
          token,
          key,
          capability,
          state: stateOf(token, capability, world.secret(key)),
        })),
      ),
    );
}

function folderAt(name: string): Folder {
  return folderOf({ mount: "secret/", hasVersions: true }, name);
}

function holdersNamed({ state }: World, who: string): readonly string[] {
  return state.entities.get(who)?.ids ?? (state.groups.has(who) ? [who] : []);
}

function violation(fault: string, { token, capability, key, state }: Right): Violation {
  return new Violation(`${fault}: ${capability} of ${key} is ${state} for ${nameOf(token)}`);
}
