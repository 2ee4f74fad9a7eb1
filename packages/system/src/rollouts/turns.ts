/**
 * `sys/rollouts/join`, `start`, `take` and `finish`: the calls by which the instances of a group take turns. They need no policy
 * rule, because a token reaches only the groups of its own identity, and learns nothing but whether it may go on.
 */
import { isDeepStrictEqual } from "node:util";
import {
  type CoreServices,
  defineSystemPath,
  type SystemBackend,
  type SystemContext,
  type SystemPath,
} from "@strongroom/core/endpoint";
import { type Fields, formatTimestamp, invalidField, refused } from "@strongroom/logical";
import { clusterVersionOf } from "@strongroom/storage";
import { CONSUMER_FIELDS, consumerNameOf } from "../consumers/consumer-name.ts";
import { identityOf } from "../consumers/identity.ts";
import { TokenSecrets } from "../consumers/token-secrets.ts";
import { type Group, type GroupsRow, groupStateOf, readGroups, type Turn, writeGroups } from "./groups.ts";
import { HealthyVersions, VERSION_FIELDS } from "./healthy-versions.ts";

type Services = Pick<CoreServices, "identities" | "mounts" | "namespaces" | "policies"> & {
  readonly systems: () => readonly SystemBackend[];
};

/** The cluster version from which on all members serve turns. */
const ROLLOUTS = 9;
/** The cluster version from which on groups record their healthy versions. */
const VERSIONS = 10;
const MAX_GROUPS = 64;
/** The limits for all groups of an identity together. */
const MAX_TURNS = 256;
const MAX_VERSIONS = 512;
const MAX_TIMEOUT_S = 172_800;
const MAX_REASON = 200;
/** A waiting instance keeps the row from expiring, with one write in this time. */
const REFRESH_MS = 86_400_000;
const NAME = /^\w[\w.-]{0,127}$/;

const COMMON = { access: "authenticated", follows: "token" } as const;
const MEMBER_FIELDS = {
  ...CONSUMER_FIELDS,
  group: { type: "string", description: "The name of the group.", default: "" },
} as const;
const TURN_FIELDS = {
  ...MEMBER_FIELDS,
  turn: { type: "string", description: "A random ID that the instance has chosen for its turn.", default: "" },
  secrets: {
    type: "json",
    secret: false,
    members: VERSION_FIELDS,
    description: "The KV versions that the instance has after its turn: objects with path, version and time.",
  },
} as const;

export function turnPaths(core: Omit<Services, "systems">, systems: Services["systems"]): readonly SystemPath[] {
  const services = { ...core, systems };
  return [joinPath(services), startPath(services), takePath(services), finishPath(services)];
}

function joinPath(services: Services): SystemPath {
  return defineSystemPath({
    ...COMMON,
    pattern: "rollouts/join",
    effect: "session",
    fields: MEMBER_FIELDS,
    operations: {
      update: {
        summary: "Announce that an instance of a group has started.",
        handler(context, fields) {
          const own = new OwnGroup(services, context, fields);
          const isLeft = ({ consumer, failure }: Turn): boolean => consumer === own.consumer && failure === undefined;
          const failure = "the instance ended in its turn, and has started again";
          if (own.isNew || own.turns.some(isLeft)) {
            own.save({ turns: own.turns.map((turn) => (isLeft(turn) ? { ...turn, failure } : turn)) });
          } else own.refresh();
          return { kind: "empty" };
        },
      },
    },
    synopsis: "The start of an instance of a rollout group.",
    description: "A turn that an earlier process of the same name has not finished counts as failed.",
  });
}

function startPath(services: Services): SystemPath {
  return defineSystemPath({
    ...COMMON,
    pattern: "rollouts/start",
    effect: "session",
    fields: { ...MEMBER_FIELDS, ...VERSION_FIELDS },
    operations: {
      update: {
        summary: "Ask whether an instance may start with a version of a secret.",
        async handler(context, fields) {
          const own = new OwnGroup(services, context, fields);
          const { versions } = own;
          if (versions === undefined)
            throw refused("healthy versions need cluster version 10: upgrade all members first", "older_cluster");
          const state = groupStateOf(own, context.nowMs);
          const named = versions.named(fields.get("path"), fields.get("version"), fields.get("time"));
          // The turns of an earlier release name no versions, so they may be about this one.
          if (named !== undefined && state === "idle") await versions.assume([named]);
          own.refresh();
          const known = named && versions.of(named);
          if (named === undefined || known === undefined) return { kind: "data", data: { state, healthy: null } };
          const { version, timeMs } = known;
          const isSame = version === named.version && timeMs === named.timeMs;
          const obstacle = isSame ? undefined : await versions.obstacleTo(named, known);
          const healthy = { version, time: formatTimestamp(timeMs), obstacle: obstacle ?? "" };
          return { kind: "data", data: { state, healthy } };
        },
      },
    },
    synopsis: "The version with which the group was last healthy.",
    description:
      "An instance that starts needs a turn for any other version. An idle group takes its first one for healthy.",
  });
}

function takePath(services: Services): SystemPath {
  return defineSystemPath({
    ...COMMON,
    pattern: "rollouts/take",
    effect: "session",
    fields: {
      ...TURN_FIELDS,
      max_unavailable: { type: "int", description: "The most turns that the group may have at once.", default: 1 },
      timeout: { type: "duration", description: "The time after which the turn is overdue.", default: 120 },
      held: { type: "json", members: VERSION_FIELDS, description: "The KV versions that the instance has now." },
      urgent: { type: "bool", description: "Take the turn whatever the state of the group.", default: false },
    },
    operations: {
      update: {
        summary: "Ask for a turn.",
        async handler(context, fields) {
          const id = checkedName("turn", fields.get("turn"));
          const limit = fields.get("max_unavailable");
          const timeoutS = fields.get("timeout");
          if (limit < 1 || limit > MAX_TURNS) throw invalidField(`max_unavailable must be from 1 to ${MAX_TURNS}`);
          if (timeoutS < 1 || timeoutS > MAX_TIMEOUT_S) throw invalidField("timeout must be from 1s to 48h");
          const { nowMs } = context;
          const own = new OwnGroup(services, context, fields);
          // The holder of a failed turn is down already, and the next value may repair it.
          const isHolder = own.turns.some((turn) => turn.id === id);
          const isStopped = groupStateOf(own, nowMs) === "stopped";
          const isFree = !isStopped && own.turns.length < limit && own.hasRoom;
          const { versions } = own;
          const isOwed = isHolder || fields.get("urgent");
          const wanted = isOwed || isFree ? ((await versions?.parse(fields.get("secrets"))) ?? []) : [];
          // An instance that has missed a correction would take the bad value after the rollout was resumed.
          const isGranted = isOwed || (isFree && !wanted.some((named) => versions?.isSuperseded(named)));
          if (isGranted) {
            await versions?.assume(await versions.parse(fields.get("held")));
            versions?.try(wanted);
          }
          if (isGranted && !isHolder && own.hasRoom) {
            const turn = { id, consumer: own.consumer, startMs: nowMs, deadlineMs: nowMs + timeoutS * 1000 };
            own.save({ turns: [...own.turns, turn] });
          } else own.refresh();
          const refusal = isStopped ? "stopped" : "waiting";
          return { kind: "data", data: { state: isGranted ? "granted" : refusal } };
        },
      },
    },
    synopsis: "A turn to restart or reload.",
    description: "The state is granted, waiting or stopped. A repeated request for a turn that is held is granted.",
  });
}

function finishPath(services: Services): SystemPath {
  return defineSystemPath({
    ...COMMON,
    pattern: "rollouts/finish",
    effect: "session",
    fields: {
      ...TURN_FIELDS,
      result: { type: "string", description: "One of healthy, failed and unused.", default: "" },
      reason: { type: "string", description: "What has failed, for operators.", default: "" },
    },
    operations: {
      update: {
        summary: "Give a turn back.",
        async handler(context, fields) {
          const [id, result] = [checkedName("turn", fields.get("turn")), fields.get("result")];
          if (!["healthy", "failed", "unused"].includes(result)) {
            throw invalidField("result must be healthy, failed or unused");
          }
          const { nowMs } = context;
          const own = new OwnGroup(services, context, fields);
          const { consumer } = own;
          const held = own.turns.find((turn) => turn.id === id);
          const others = own.turns.filter((turn) => turn !== held);
          if (result === "failed") {
            // A turn that an operator has cleared can still fail.
            const turn = held ?? { id, consumer, startMs: nowMs, deadlineMs: nowMs };
            const failure = fields.get("reason").slice(0, MAX_REASON) || "the instance gave no reason";
            if (failure !== held?.failure && (held || own.hasRoom))
              own.save({ turns: [...others, { ...turn, failure }] });
          } else if (held !== undefined && result === "healthy") {
            // An instance of an earlier release does not say which versions the group has moved on to.
            const isUntold = fields.get("secrets") === undefined;
            await own.versions?.prove(await own.versions.parse(fields.get("secrets")));
            own.save({ turns: others, last: { consumer, endMs: nowMs }, ...(isUntold && { healthy: undefined }) });
          } else if (held !== undefined && held.failure === undefined) own.save({ turns: others });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "The result of a turn.",
    description: "A failed turn stops the group until the same turn ends healthy, or an operator resumes the rollout.",
  });
}

/** The group that a request names, among those of the token's identity. */
class OwnGroup implements Group {
  readonly name: string;
  readonly consumer: string;
  readonly turns: readonly Turn[];
  /** Undefined before cluster version 10. `save` and `refresh` store its changes. */
  readonly versions: HealthyVersions | undefined;
  readonly #stored: Group | undefined;
  readonly #row: GroupsRow | undefined;
  readonly #nowMs: number;
  readonly #write: (groups: readonly Group[]) => void;

  constructor(services: Services, context: SystemContext, fields: Fields<typeof MEMBER_FIELDS>) {
    const { transaction: tx, token, nowMs } = context;
    const { host, instance } = consumerNameOf(fields);
    this.name = checkedName("group", fields.get("group"));
    this.consumer = `${host}/${instance}`;
    if (clusterVersionOf(tx) < ROLLOUTS) {
      throw refused("rollouts need cluster version 9: upgrade all members first", "older_cluster");
    }
    const view = services.identities.rows.view(tx);
    const { key, name: identity } = identityOf(token);
    this.#row = readGroups(view, key);
    this.#stored = this.#row?.groups.find(({ name }) => name === this.name);
    this.turns = this.#stored?.turns ?? [];
    const secrets = new TokenSecrets(services, services.systems(), context);
    const healthy = this.#stored?.healthy ?? [];
    this.versions =
      clusterVersionOf(tx) < VERSIONS ? undefined : new HealthyVersions(services, context, secrets, healthy);
    this.#nowMs = nowMs;
    this.#write = (groups) => writeGroups(view, key, { identity, groups, writtenMs: nowMs });
  }

  get isNew(): boolean {
    return this.#stored === undefined;
  }

  get hasRoom(): boolean {
    return (this.#row?.groups ?? []).reduce((sum, { turns }) => sum + turns.length, 0) < MAX_TURNS;
  }

  /** A new group takes the place of the one that has been idle longest, if there is no room. */
  save(change: Omit<Group, "name">): void {
    const others = (this.#row?.groups ?? []).filter((group) => group !== this.#stored);
    if (others.length >= MAX_GROUPS) {
      const idle = others.findIndex(({ turns }) => turns.length === 0);
      if (idle < 0) throw refused(`this identity has ${MAX_GROUPS} groups with turns: resume those that are stopped`);
      others.splice(idle, 1);
    }
    this.#write([...others, { name: this.name, ...this.#stored, healthy: this.#healthy(), ...change }]);
  }

  /** Writes only if the versions have changed, or the row would expire otherwise. */
  refresh(): void {
    if (!isDeepStrictEqual(this.#healthy(), this.#stored?.healthy)) this.save({ turns: this.turns });
    else if (this.#row !== undefined && this.#nowMs - this.#row.writtenMs >= REFRESH_MS) this.#write(this.#row.groups);
  }

  /** Without room, the versions that have not changed for the longest time are dropped. */
  #healthy(): Group["healthy"] {
    const others = (this.#row?.groups ?? []).filter((group) => group !== this.#stored);
    const room = others.reduce((left, { healthy = [] }) => left - healthy.length, MAX_VERSIONS);
    const all = this.versions?.all ?? [];
    return room > 0 && all.length > 0 ? all.slice(-room) : undefined;
  }
}

function checkedName(field: string, name: string): string {
  if (NAME.test(name)) return name;
  throw invalidField(`${field} must have 1 to 128 letters, digits, underscores, dots or hyphens`);
}
