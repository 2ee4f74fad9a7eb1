/** `sys/rollouts` and `sys/rollouts/resume`: the operator's view of the groups of a namespace. */
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { formatTimestamp, invalidField, type JsonValue, refused, withWarnings } from "@strongroom/logical";
import { allGroups, failureOf, type Group, groupStateOf, readGroups, turnStateOf, writeGroups } from "./groups.ts";
import { obstacleTo } from "./healthy-versions.ts";
import { type Consumed, currentVersionOf, pathOf, secretReadAt } from "./reports.ts";

type Services = Pick<CoreServices, "identities" | "mounts" | "namespaces">;

interface Found {
  readonly key: string;
  readonly identity: string;
  readonly group: Group;
}

/** Each group, each turn, each version and each folder counts as one. */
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
              items += 1 + group.turns.length + (group.healthy?.length ?? 0) + (group.folders?.length ?? 0);
            }
          }
          found.sort((a, b) => (`${a.group.name} ${a.key}` < `${b.group.name} ${b.key}` ? -1 : 1));
          for (const [name, { length }] of Map.groupBy(found, ({ group }) => group.name)) {
            if (length > 1)
              warnings.push(`${length} identities have a group ${name}. They do not wait for each other.`);
          }
          const groups: JsonValue[] = [];
          for (const one of found) {
            const changes = await changesOf(services, context, one.group);
            groups.push(bodyOf(one, { changes, ...(await folderChangesOf(services, context, one.group)) }, nowMs));
          }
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
    changes.push({
      path: secret === undefined ? entry.path : shownPath(context, secret),
      healthy_version: entry.version,
      tried_version: entry.tried,
      obstacle: secret ? ((await obstacleTo(services, { tx, nowMs }, secret, entry)) ?? "") : "cannot be reached",
    });
  }
  return changes;
}

/** The secrets that a turn has added to a healthy folder and that still exist, and those that it lacked and that are still gone. */
async function folderChangesOf(
  services: Services,
  context: SystemContext,
  { folders = [] }: Group,
): Promise<Record<"added" | "removed", string[]>> {
  const { transaction: tx, nowMs, pacer } = context;
  const [added, removed]: [string[], string[]] = [[], []];
  for (const { path, names, tried = names } of folders) {
    const [healthy, taken] = [new Set(names), new Set(tried)];
    for (const name of [...names, ...tried].filter((each) => healthy.has(each) !== taken.has(each))) {
      await pacer.step();
      const secret = secretReadAt(services, tx, path + name);
      if (secret === undefined) continue;
      const exists = currentVersionOf(services, tx, secret, nowMs) !== undefined;
      if (exists !== healthy.has(name)) (exists ? added : removed).push(shownPath(context, secret));
    }
  }
  return { added, removed };
}

function shownPath({ namespace }: SystemContext, secret: Consumed): string {
  return secret.namespace.path.slice(namespace.path.length) + pathOf(secret);
}

function bodyOf({ key, identity, group }: Found, changes: Record<string, JsonValue[]>, nowMs: number): JsonValue {
  const { name, last, turns } = group;
  return {
    ...changes,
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
