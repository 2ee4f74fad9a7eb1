/**
 * `sys/rollouts/join`, `start`, `start-folder`, `take` and `finish`: the calls by which the instances of a group take turns. They need no policy
 * rule, because a token reaches only the groups of its own identity, and learns nothing but whether it may go on.
 */
import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { type Fields, formatTimestamp, invalidField } from "@strongroom/logical";
import { groupStateOf, type Turn } from "./groups.ts";
import { FOLDER_FIELDS } from "./healthy-folders.ts";
import { VERSION_FIELDS } from "./healthy-versions.ts";
import { checkedName, MAX_TURNS, MEMBER_FIELDS, OwnGroup, type Services } from "./own-group.ts";

const MAX_TIMEOUT_S = 172_800;
const MAX_REASON = 200;

const COMMON = { access: "authenticated", follows: "token" } as const;
const TURN_FIELDS = {
  ...MEMBER_FIELDS,
  turn: { type: "string", description: "A random ID that the instance has chosen for its turn.", default: "" },
  secrets: {
    type: "json",
    secret: false,
    members: VERSION_FIELDS,
    description: "The KV versions that the instance has after its turn: objects with path, version and time.",
  },
  folders: {
    type: "json",
    secret: false,
    members: FOLDER_FIELDS,
    description: "The folders of which the instance has all secrets after its turn: objects with path and names.",
  },
} as const;
const CHANGE_FIELDS = {
  ...TURN_FIELDS,
  held: { type: "json", members: VERSION_FIELDS, description: "The KV versions that the instance has now." },
  held_folders: { type: "json", members: FOLDER_FIELDS, description: "The folders that the instance has now." },
} as const;

export function turnPaths(core: Omit<Services, "systems">, systems: Services["systems"]): readonly SystemPath[] {
  const services = { ...core, systems };
  return [joinPath(services), startPath(services), startFolderPath(services), takePath(services), finishPath(services)];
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
          const state = groupStateOf(own, context.nowMs);
          const named = versions.named(fields.get("path"), fields.get("version"), fields.get("time"));
          // A turn need not name its versions, so any may be about this one.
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

function startFolderPath(services: Services): SystemPath {
  return defineSystemPath({
    ...COMMON,
    pattern: "rollouts/start-folder",
    effect: "session",
    fields: { ...MEMBER_FIELDS, ...FOLDER_FIELDS },
    operations: {
      update: {
        summary: "Ask whether an instance may start with the secrets of a folder.",
        async handler(context, fields) {
          const own = new OwnGroup(services, context, fields);
          const { sets } = own;
          const state = groupStateOf(own, context.nowMs);
          const named = await sets.named(fields.get("path"), fields.get("names") ?? []);
          if (named !== undefined && state === "idle") sets.assume([named]);
          own.refresh();
          const known = named && sets.of(named);
          return { kind: "data", data: { state, healthy: known === undefined ? null : [...known.names] } };
        },
      },
    },
    synopsis: "The names in a folder with which the group was last healthy.",
    description:
      "An instance that starts needs a turn for any other set. An idle group takes its first one for healthy.",
  });
}

function takePath(services: Services): SystemPath {
  return defineSystemPath({
    ...COMMON,
    pattern: "rollouts/take",
    effect: "session",
    fields: {
      ...CHANGE_FIELDS,
      max_unavailable: { type: "int", description: "The most turns that the group may have at once.", default: 1 },
      timeout: { type: "duration", description: "The time after which the turn is overdue.", default: 120 },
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
          const isOwed = isHolder || fields.get("urgent");
          const isGranted = (isOwed || isFree) && (await admitChange(own, fields, { isOwed }));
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

/**
 * Records the change of an instance that has a turn. Returns false instead if the change is out of date and the turn is not
 * owed: an instance that has missed a correction would take the bad value after the rollout was resumed.
 */
async function admitChange(
  { versions, sets }: OwnGroup,
  fields: Fields<typeof CHANGE_FIELDS>,
  { isOwed }: { readonly isOwed: boolean },
): Promise<boolean> {
  const secrets = (await versions?.parse(fields.get("secrets"))) ?? [];
  const folders = (await sets?.parse(fields.get("folders"))) ?? [];
  if (!isOwed && (secrets.some((named) => versions?.isSuperseded(named)) || (await sets?.hasLost(folders))))
    return false;
  await versions?.assume(await versions.parse(fields.get("held")));
  versions?.try(secrets);
  const held = (await sets?.parse(fields.get("held_folders"))) ?? [];
  sets?.assume(held);
  sets?.try(folders, held);
  return true;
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
      kept: {
        type: "json",
        members: VERSION_FIELDS,
        description: "The KV versions that the instance has taken together with values which they have lost.",
      },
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
            await own.versions.prove(await own.versions.parse(fields.get("secrets")));
            own.versions.endTrial(await own.versions.parse(fields.get("kept")));
            own.sets.prove(await own.sets.parse(fields.get("folders")));
            // Without its list, the request does not say what the group has moved on to.
            const dropped = {
              ...(fields.get("secrets") === undefined && { healthy: undefined }),
              ...(fields.get("folders") === undefined && { folders: undefined }),
            };
            own.save({ turns: others, last: { consumer, endMs: nowMs }, ...dropped });
          } else if (held !== undefined && held.failure === undefined) own.save({ turns: others });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "The result of a turn.",
    description: "A failed turn stops the group until the same turn ends healthy, or an operator resumes the rollout.",
  });
}
