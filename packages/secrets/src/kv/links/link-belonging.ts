/**
 * A link moves with its folder, and keeps its owner and the names in the vault. A secret that leaves a linked folder by
 * itself changes what the vault has or gives, so that needs `force`.
 */
import type { Mandate, MoveFinding, Operation } from "@strongroom/logical";
import { asOwner, type Belonging, type Move, type MoveStep } from "../belonging.ts";
import { KvRows } from "../kv-rows.ts";
import { mandateIn } from "../ownership.ts";
import { isListed } from "./link-access.ts";
import {
  FOLDERS,
  LINKS,
  type Link,
  type LinkedFolder,
  mirrorOf,
  overlappingLink,
  QUEUE,
  requestSync,
  SECRETS,
  STATES,
} from "./link-rows.ts";

interface Surveyed {
  /** The names of the rows about their secrets, by the IDs of the links within the folder. */
  readonly secrets: ReadonlyMap<string, readonly string[]>;
  /** True if the destination is a folder of this mount that has secrets. */
  readonly isOccupied: boolean;
}

export const LINK_BELONGING: Belonging<Surveyed> = {
  rows: [LINKS.folder, STATES.folder, SECRETS.folder, QUEUE.folder, "link-folders"],
  stays: { [QUEUE.folder]: "The link's job looks at each queued name, and drops one that is outside its folder." },
  async survey({ storage, mount, folder, destination }) {
    const secrets = new Map<string, readonly string[]>();
    for (const { id, folder: linked } of FOLDERS.read(storage)?.links ?? []) {
      if (folder !== undefined && linked.startsWith(folder))
        secrets.set(id, await storage.list(SECRETS.path(`${id}/`)));
    }
    if (secrets.size === 0 || !`${destination}/`.startsWith(mount.path)) return { secrets, isOccupied: false };
    const others = await KvRows.prepared({ storage, mount }).list(`${destination}/`.slice(mount.path.length), {
      limit: 1,
    });
    return { secrets, isOccupied: others.length > 0 };
  },
  async planMove(move, surveyed) {
    const { context, target, folders } = move;
    const steps: MoveStep[] = [];
    for (const linked of FOLDERS.read(context.storage)?.links ?? []) {
      await context.storage.pacer.step(move.names.size);
      if (folders !== undefined && linked.folder.startsWith(folders.source))
        steps.push(await planLink(move, linked, folders.target + linked.folder.slice(folders.source.length), surveyed));
      else if (move.names.keys().some((name) => name.startsWith(linked.folder)))
        steps.push({ findings: [leaving(move, linked)] });
    }
    const met = (FOLDERS.read(target.storage)?.links ?? []).filter(({ folder }) =>
      move.names.values().some((key) => key.startsWith(folder)),
    );
    return {
      findings: [...steps.flatMap(({ findings }) => findings), ...met.map((linked) => arriving(move, linked))],
      async apply() {
        for (const step of steps) await step.apply?.();
      },
    };
  },
  planRestore({ storage }, _deleted, name) {
    const mirror = mirrorOf(storage, name);
    return () => (mirror ? [`The link ${mirror.name} fills this folder, and may give the secret a new version.`] : []);
  },
};

async function planLink(
  move: Move,
  linked: LinkedFolder,
  folder: string,
  surveyed: Surveyed | undefined,
): Promise<MoveStep> {
  const { storage, mount, nowMs } = move.context;
  const before = LINKS.require(storage, linked.name);
  const after = { ...before, folder, revision: before.revision + 1 };
  const subject = `${nameOf(move, mount, linked)} of ${mount.path}${linked.folder}`;
  const finding = (outcome: MoveFinding["outcome"], rest: string): MoveStep => ({
    findings: [{ kind: "link", outcome, text: `${subject} ${rest}.` }],
  });
  const denial = await whyDenied(move, linked.name, after);
  if (denial !== undefined) return finding("denied", `cannot move: ${denial}`);
  const obstacle = obstacleOf(move, after, surveyed) ?? (await whyItWouldStop(move, before, after));
  if (obstacle !== undefined) return finding("refused", `cannot move: ${obstacle}`);
  return {
    ...finding("moves", "moves along, and keeps the names in its vault"),
    async apply() {
      LINKS.write(storage, linked.name, after);
      const row = FOLDERS.require(storage);
      const links = row.links.map((each) => (each.id === linked.id ? { ...each, folder } : each));
      FOLDERS.write(storage, { ...row, links });
      for (const hash of surveyed?.secrets.get(linked.id) ?? []) {
        await storage.pacer.step();
        const secret = SECRETS.read(storage, `${linked.id}/${hash}`);
        if (secret?.key.startsWith(before.folder) !== true) continue;
        SECRETS.write(storage, `${linked.id}/${hash}`, {
          ...secret,
          key: folder + secret.key.slice(before.folder.length),
        });
      }
      requestSync({ storage, nowMs }, linked.name, STATES.require(storage, linked.name));
    },
  };
}

function obstacleOf(
  { context, target, isPartial }: Move,
  after: Link,
  surveyed: Surveyed | undefined,
): string | undefined {
  // The tag by which a push knows its secrets in the vault is made from the mount.
  if (target.mount.uuid !== context.mount.uuid)
    return "it belongs to its engine. Delete it, and create it at the destination";
  if (surveyed?.secrets.has(after.id) !== true) return "it was just created. Try again";
  if (surveyed.isOccupied || isPartial) return "the destination has other secrets";
  const others = (FOLDERS.read(context.storage)?.links ?? []).filter(({ id }) => id !== after.id);
  return overlappingLink(others, after) && "another link has the new folder, and a mirror shares its folder with none";
}

/** Returns the reason why the client could not create this link for the new folder. */
async function whyDenied(move: Move, name: string, after: Link): Promise<string | undefined> {
  const { others, mount, storage } = move.context;
  const [client, path] = [asOwner(others), `${mount.path}links/${name}`];
  if (client.permission(path, "update") !== "always" || client.permission(path, "sudo") !== "always")
    return `this token needs "update" and "sudo" on its path in ${mount.path}links/`;
  for (const key of keysOf(move, after)) {
    await storage.pacer.step();
    if (!reaches(client, move.target.mount, after, key))
      return `this token may not ${after.direction === "push" ? "list and read" : "write"} all of the new folder`;
  }
  return undefined;
}

/** The link must reach the same secrets as before: no fewer, and none that its policies have kept from the vault. */
async function whyItWouldStop(move: Move, before: Link, after: Link): Promise<string | undefined> {
  const { context } = move;
  const owner = mandateIn(context, before.delegation);
  for (const key of keysOf(move, after)) {
    await context.storage.pacer.step();
    const name = before.folder + key.slice(after.folder.length);
    if (reaches(owner, context.mount, before, name) !== reaches(owner, context.mount, after, key))
      return `its policies and its owner must allow the same in ${context.mount.path}${after.folder} as in the old folder`;
  }
  return undefined;
}

/** Returns the new names within the link's folder. `*` stands for later secrets. */
function keysOf({ names }: Move, { folder }: Link): readonly string[] {
  return [...names.values().filter((key) => key.startsWith(folder)), `${folder}*`];
}

function reaches(mandate: Mandate, mount: Move["target"]["mount"], link: Link, key: string): boolean {
  const may = (capability: Operation): boolean =>
    mandate.permission(`${mount.path}data/${key}`, capability) === "always";
  if (link.direction === "push") return may("read") && isListed(mandate, mount, link, key);
  return may("create") && may("update") && (!link.deletes || may("delete"));
}

function leaving(move: Move, linked: LinkedFolder): MoveFinding {
  const { mount } = move.context;
  const effect =
    linked.direction === "push"
      ? "The vault's secrets of the old names get no more changes, or are deleted"
      : "It writes the old names again, and not the new ones";
  const text = `${nameOf(move, mount, linked)} stays with ${mount.path}${linked.folder}. ${effect}.`;
  return { kind: "link", outcome: "in_use", text };
}

function arriving(move: Move, linked: LinkedFolder): MoveFinding {
  const { mount } = move.target;
  const effect = linked.direction === "push" ? "sends the new names to its vault" : "may write the new names";
  return {
    kind: "link",
    outcome: "stays",
    text: `${nameOf(move, mount, linked)} of ${mount.path}${linked.folder} ${effect}.`,
  };
}

function nameOf({ context }: Move, mount: Move["target"]["mount"], { name }: LinkedFolder): string {
  const isShown = context.others.permission(`${mount.path}links/${name}`, "read", "unapproved") === "always";
  return isShown ? `The link ${name}` : "A link";
}
