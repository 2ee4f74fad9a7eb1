/** `sys/rollouts` and `sys/rollouts/resume`: the operator's view of the groups of a namespace. */
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { formatTimestamp, invalidField, type JsonValue, refused, withWarnings } from "@strongroom/logical";
import { secretReadAt } from "../consumers/reports.ts";
import { allGroups, failureOf, type Group, groupStateOf, readGroups, turnStateOf, writeGroups } from "./groups.ts";
import { obstacleTo } from "./healthy-versions.ts";

type Services = Pick<CoreServices, "identities" | "mounts" | "namespaces">;

interface Found {
  readonly key: string;
  readonly identity: string;
  readonly group: Group;
}

/** Each group, each turn and each version counts as one. */
const MOST_ITEMS = 10_000;

export function rolloutPaths(services: Services): readonly SystemPath[] {
  return [statusPath(services), resumePath(services)];
}

function statusPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "rollouts",
    access: "policy",
    fields: { group: { type: "string", description: "Show only the groups with this name.", default: "" } },
    operations: {
      read: {
        summary: "List the rollout groups, with their turns.",
        async handler(context, fields) {
          const { transaction: tx, nowMs } = context;
          const wanted = fields.get("group");
          const found: Found[] = [];
          const warnings: string[] = [];
          let items = 0;
          for await (const { key, identity, groups } of allGroups(services.identities.rows.view(tx))) {
            if (items >= MOST_ITEMS) {
              warnings.push("There are more groups than this list shows. Ask for one by its name.");
              break;
            }
            for (const group of groups.filter(({ name }) => wanted === "" || name === wanted)) {
              found.push({ key, identity, group });
              items += 1 + group.turns.length + (group.healthy?.length ?? 0);
            }
          }
          found.sort((a, b) => (`${a.group.name} ${a.key}` < `${b.group.name} ${b.key}` ? -1 : 1));
          for (const [name, { length }] of Map.groupBy(found, ({ group }) => group.name)) {
            if (length > 1)
              warnings.push(`${length} identities have a group ${name}. They do not wait for each other.`);
          }
          const groups: JsonValue[] = [];
          for (const one of found) groups.push(bodyOf(one, await changesOf(services, context, one.group), nowMs));
          return withWarnings({ kind: "data", data: { groups } }, warnings);
        },
      },
    },
    synopsis: "The groups whose instances restart or reload in turn.",
    description: "A group is idle, running or stopped. A turn is running, overdue or failed.",
  });
}

function resumePath({ identities }: Services): SystemPath {
  return defineSystemPath({
    pattern: "rollouts/resume",
    access: "policy",
    effect: "setting",
    fields: {
      group: { type: "string", description: "The name of the group.", default: "" },
      identity_id: { type: "string", description: "The ID of its identity, as in sys/rollouts.", default: "" },
    },
    operations: {
      update: {
        summary: "Clear the failed and overdue turns of a group.",
        handler({ transaction: tx, nowMs }, fields) {
          const [name, key] = [fields.get("group"), fields.get("identity_id")];
          if (!/^[\w-]{1,64}$/.test(key)) throw invalidField("identity_id must be an ID from sys/rollouts");
          const view = identities.rows.view(tx);
          const row = readGroups(view, key);
          const group = row?.groups.find((each) => each.name === name);
          if (row === undefined || group === undefined)
            throw refused("there is no such group: sys/rollouts lists them");
          const turns = group.turns.filter((turn) => turnStateOf(turn, nowMs) === "running");
          const cleared = group.turns.filter((turn) => !turns.includes(turn)).map(({ consumer }) => consumer);
          const groups = row.groups.map((each) => (each === group ? { ...group, turns } : each));
          if (cleared.length > 0) writeGroups(view, key, { ...row, groups, writtenMs: nowMs });
          return { kind: "data", data: { cleared } };
        },
      },
    },
    synopsis: "Continue a rollout that has stopped.",
    description: "The instances of the cleared turns no longer count as unavailable. Running turns stay.",
  });
}

/** The secrets of which an instance has taken a version that has not proved healthy. */
async function changesOf(services: Services, context: SystemContext, { healthy = [] }: Group): Promise<JsonValue[]> {
  const { transaction: tx, nowMs, pacer } = context;
  const changes: JsonValue[] = [];
  for (const entry of healthy) {
    if (entry.tried === undefined) continue;
    await pacer.step();
    const secret = secretReadAt(services, tx, entry.path);
    const place = secret?.namespace.path.slice(context.namespace.path.length);
    changes.push({
      path: secret === undefined ? entry.path : place + secret.mount.info.path + secret.name,
      healthy_version: entry.version,
      tried_version: entry.tried,
      obstacle: secret ? ((await obstacleTo(services, { tx, nowMs }, secret, entry)) ?? "") : "cannot be reached",
    });
  }
  return changes;
}

function bodyOf({ key, identity, group }: Found, changes: JsonValue[], nowMs: number): JsonValue {
  const { name, last, turns } = group;
  return {
    changes,
    group: name,
    identity,
    identity_id: key,
    last_turn: last === undefined ? null : { consumer: last.consumer, finished: formatTimestamp(last.endMs) },
    state: groupStateOf(group, nowMs),
    turns: turns.map((turn) => ({
      consumer: turn.consumer,
      deadline: formatTimestamp(turn.deadlineMs),
      reason: failureOf(turn, nowMs) ?? "",
      started: formatTimestamp(turn.startMs),
      state: turnStateOf(turn, nowMs),
    })),
  };
}
