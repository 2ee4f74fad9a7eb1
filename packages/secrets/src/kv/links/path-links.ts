/** `links/<name>`: the links between folders of the mount and cloud vaults, with their status. */
import {
  definePath,
  formatTimestamp,
  invalidField,
  type JsonValue,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { requireCapability } from "../capabilities.ts";
import { mandateIn, shownOwner } from "../ownership.ts";
import { destinationOf } from "./link-access.ts";
import {
  FOLDERS,
  failureOf,
  LEFTOVERS,
  LINKS,
  type Link,
  type LinkState,
  overlappingLink,
  requestSync,
  STATES,
} from "./link-rows.ts";
import { changedLink, folderOf, type Given, LINK_FIELDS, LINK_FORM, shownSettings } from "./link-settings.ts";

const MAX_LINKS = 100;
const UNENCRYPTED = "The endpoint does not use https, so secrets cross the network unencrypted.";
const NEW_STATE: LinkState = { dueMs: 0, isWoken: false, nextFullMs: 0, requested: 0, answered: 0 };

const pathLink: PathDefinition = definePath({
  pattern: "links/:name",
  object: {
    noun: "link",
    list: "links",
    stays: "Both servers would write to the other store. Create them at the cut-over",
  },
  effect: {
    asksPolicies: true,
    changes({ storage, mount }, given) {
      const folder = LINKS.read(storage, nameOf(given))?.folder ?? folderOf(given.get("folder"));
      return folder === undefined ? [] : [{ name: mount.path + folder }];
    },
  },
  trash: {
    restore(context, deleted, { name = "" }) {
      requireSudo(context, name);
      deleted.putBack();
      addFolder(context, name, LINKS.require(context.storage, name));
      requestSync(context, name, STATES.require(context.storage, name));
      return [];
    },
    purge: (storage, deleted, { name = "" }) => LEFTOVERS.write(storage, LINKS.require(deleted, name).id, {}),
  },
  form: LINK_FORM,
  fields: LINK_FIELDS,
  operations: {
    read: { summary: "Show a link's settings and status.", handler: (c, _r, f) => read(c, nameOf(f)) },
    update: { summary: "Create a link, or change what is given.", handler: (c, _r, f) => write(c, f) },
    delete: { summary: "Delete a link. The secrets stay at both ends.", handler: (c, _r, f) => remove(c, nameOf(f)) },
  },
  synopsis: "Links a folder to AWS Secrets Manager, Google Secret Manager or Azure Key Vault.",
  description:
    "A change needs sudo on this path. The link may then do what both its policies and those of that token allow, " +
    "and each secret is checked at each sync. The token becomes the link's owner, and the link stops when that " +
    "owner's entity, user, role or auth method is gone.",
});

const pathSync: PathDefinition = definePath({
  pattern: "links/:name/sync",
  effect: { class: "session", also: "links/:name", changes: () => [] },
  fields: {
    name: LINK_FIELDS.name,
    overwrite_changed: {
      type: "bool",
      description: "After a restore, let a push replace the values that have changed in the vault since. Needs sudo.",
      default: false,
    },
  },
  operations: {
    update: {
      summary: "Begin a sync that compares every secret.",
      handler(context, _request, given) {
        const name = nameOf(given);
        const overwrites = given.get("overwrite_changed");
        if (overwrites) requireSudo(context, name);
        const state = STATES.require(context.storage, name);
        requestSync(context, name, overwrites ? { ...state, trustedMs: Math.floor(context.nowMs) } : state);
        return read(context, name);
      },
    },
  },
  synopsis: "Syncs a link without waiting for its interval.",
  description: "The leader does the sync after the response. The link shows syncing until it has ended or failed.",
});

export const LINK_PATHS: readonly PathDefinition[] = [LINKS.listPath("links"), pathLink, pathSync];

function read(context: RequestContext, name: string): Extract<LogicalResponse, { kind: "data" | "not-found" }> {
  const link = LINKS.read(context.storage, name);
  if (link === undefined) return { kind: "not-found" };
  const mandate = mandateIn(context, link.delegation);
  const status = shownStatus(STATES.require(context.storage, name), mandate.stopped);
  return { kind: "data", data: { ...shownSettings(link), ...shownOwner(mandate), ...status } };
}

async function write(context: RequestContext, given: Given): Promise<LogicalResponse> {
  const { storage } = context;
  const name = nameOf(given);
  requireSudo(context, name);
  const before = LINKS.read(storage, name);
  const link = await changedLink(context, before, given);
  const isKept = before !== undefined && !namesVault(given);
  const stopped = before && mandateIn(context, before.delegation).stopped;
  if (isKept && stopped !== undefined && given.get("adopt") !== true) {
    throw refused(
      `the link is stopped: ${stopped}. Set adopt to let it ${flowOf(link)} again, with this token as its owner`,
    );
  }
  if (before === undefined) addFolder(context, name, link);
  LINKS.write(storage, name, link);
  requestSync(context, name, STATES.read(storage, name) ?? { ...NEW_STATE, trustedMs: Math.floor(context.nowMs) });
  const warnings = [
    ...(isKept ? [`This token now owns the link, which continues to ${flowOf(link)}.`] : []),
    ...(/^http:/i.test(link.access.endpoint) ? [UNENCRYPTED] : []),
  ];
  return { ...read(context, name), ...(warnings.length > 0 && { warnings }) };
}

/** A request with credentials says itself where the values go. */
function namesVault(given: Given): boolean {
  return (["secret_key", "credentials", "client_secret", "use_node_credentials"] as const).some((field) =>
    given.get(field),
  );
}

function flowOf(link: Link): string {
  const [folder, vault] = [link.folder || "/", destinationOf(link)];
  return link.direction === "push" ? `send the secrets of ${folder} to ${vault}` : `fill ${folder} from ${vault}`;
}

function remove(context: RequestContext, name: string): LogicalResponse {
  requireSudo(context, name);
  const link = LINKS.read(context.storage, name);
  if (link !== undefined) deleteLink(context, name, link);
  return { kind: "empty" };
}

/** A link in the trash keeps what it knows about its secrets until the purge. */
export function deleteLink(
  { storage, trash }: Pick<RequestContext, "storage" | "trash">,
  name: string,
  link: Link,
): void {
  LINKS.delete(storage, name);
  STATES.delete(storage, name);
  if (trash === undefined) LEFTOVERS.write(storage, link.id, {});
  const row = FOLDERS.require(storage);
  FOLDERS.write(storage, { ...row, links: row.links.filter(({ id }) => id !== link.id) });
}

/** No mirrored secret is ever pushed, so links cannot form a circle, not even through other mounts or clusters. */
function addFolder({ storage }: Pick<RequestContext, "storage">, name: string, { id, direction, folder }: Link): void {
  const links = FOLDERS.read(storage)?.links ?? [];
  if (links.length >= MAX_LINKS) throw refused(`a mount may have at most ${MAX_LINKS} links`);
  const other = overlappingLink(links, { direction, folder });
  if (other !== undefined)
    throw refused(
      `the folder overlaps that of the link ${other.name}, and a mirror shares its folder with no other link`,
    );
  FOLDERS.write(storage, { ...FOLDERS.read(storage), links: [...links, { name, id, direction, folder }] });
}

function requireSudo({ others, mount }: Pick<RequestContext, "others" | "mount">, name: string): void {
  requireCapability(present(others, "a request changes a link"), "sudo", {
    folder: `${mount.path}links/`,
    name,
    shownAs: name,
  });
}

function shownStatus(state: LinkState, stopped: string | undefined): { readonly [name: string]: JsonValue } {
  const { report, syncedMs, succeededMs } = state;
  const failure = stopped === undefined ? failureOf(state) : `the link is stopped: ${stopped}`;
  const time = (ms: number | undefined): string => (ms === undefined ? "" : formatTimestamp(ms));
  return {
    last_error: failure ?? "",
    last_success_time: time(succeededMs),
    last_sync_time: time(syncedMs),
    next_sync_time: time(syncedMs && state.nextFullMs),
    problems: (report?.problems ?? []).map(({ name, reason }) => ({ name, reason })),
    secrets: { ...report?.counts },
    state: failure === undefined ? (syncedMs === undefined ? "pending" : "synced") : "failing",
    stopped: stopped !== undefined,
    syncing: stopped === undefined && state.requested > state.answered,
  };
}

function nameOf(given: { get(field: "name"): string | undefined }): string {
  const name = given.get("name") ?? "";
  if (!/^\w[\w.-]{0,127}$/.test(name))
    throw invalidField("a link's name has up to 128 letters, digits, dots, hyphens and underscores");
  return name;
}
