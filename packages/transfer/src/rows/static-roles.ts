/** Static roles. The API hands out their credentials, and the snapshot adds the unfinished rotations. */
import { nodeClock } from "@strongroom/runtime/node";
import { forEachAtOnce } from "../at-once.ts";
import { type Body, get, type Item, put } from "../import/kind.ts";
import { isSet } from "../import/settings.ts";
import type { SnapshotMount } from "../snapshot/snapshot.ts";
import { follow } from "./follow.ts";
import { itemsIn, whyNoCopy } from "./joins.ts";
import { eachMount, type RowContext, type RowImporter } from "./row-importer.ts";
import type { Tally } from "./tally.ts";
import { otherUnfinishedWork, pendingStaticSecrets } from "./unfinished-rotations.ts";

const [WHAT, PENDING] = ["credentials of static roles", "unfinished rotations"];
const ROWS = ["static-role/", "wal/"];

export const STATIC_ROLE_ROWS: RowImporter = {
  understands: { database: ROWS, ldap: ROWS, openldap: ROWS, aws: ["static-roles/", "static-creds/", "wal/"] },
  after: "setting",
  copy: eachMount(WHAT, async (mount, context, tally) => {
    const { run } = context;
    const folder = mount.type.endsWith("ldap") ? "static-role/" : "static-roles/";
    const roles = itemsIn(run, mount, folder).filter((role) => {
      const reason = whyNoCopy(context, role);
      run.gaps.mended.add(role.path);
      if (reason !== undefined) tally.gap(WHAT, role.path, reason);
      return reason === undefined;
    });
    for (const role of roles) countCredential(role, context, tally);

    const pending = pendingStaticSecrets(mount);
    // A role whose password has changed since the snapshot has finished that rotation.
    const open = roles.filter(
      ({ name, body }) => pending.has(name) && storedPassword(mount, name) === (body["password"] ?? ""),
    );
    // The cut-over sets the password of an unfinished rotation anyway.
    const scheduled = context.plans ? [] : roles.filter((role) => !open.includes(role));
    await forEachAtOnce(scheduled, async (role) => {
      await tally.attempt("rotations", role.path, () => noteRotation(role, context));
    });
    const send = (name: string, secret: string): Promise<Body> =>
      put(run.target, mount.path + folder + name, { pending_password: secret });
    const arrived = await follow(context, mount, {
      what: PENDING,
      folder,
      wanted: new Map(open.map(({ name }) => [name, () => pending.get(name) ?? ""])),
      write: send,
      remove: async (name) => roles.some((role) => role.name === name) && send(name, ""),
    });
    tally.copied(PENDING, arrived.length);
    for (const path of otherUnfinishedWork(mount)) {
      tally.gap(
        "unfinished changes",
        mount.path + path,
        "the source has yet to undo it: let it run for ten minutes, and import again",
      );
    }
  }),
};

/** The copier has read the credential at both servers. */
function countCredential(role: Item, { copier, plans }: RowContext, tally: Tally): void {
  const [field = ""] = role.kind.handsOut ?? [];
  if (!isSet(role.body[field])) tally.left(WHAT, "the source has not rotated it yet, and knows none");
  else if (copier.found(role)?.body[field] === role.body[field]) tally[plans ? "copied" : "proven"](WHAT);
  else tally.gap(WHAT, role.path, "the role rotates here, and has another credential");
}

/** The source goes on rotating between the last import and its seal, so the cut-over must know when a role is due. */
async function noteRotation({ mount, kind, name, path }: Item, { run, rotations }: RowContext): Promise<void> {
  const nowMs = nodeClock.wallMs();
  const { ttl, expiration } = (await get(run.source, mount + kind.path.replace("role", "cred") + name)) ?? {};
  const dueMs = typeof ttl === "number" ? nowMs + 1000 * ttl : Date.parse(String(expiration));
  if (Number.isFinite(dueMs)) rotations.set(path, dueMs);
}

function storedPassword({ rows }: SnapshotMount, name: string): string | undefined {
  return rows.get(`static-role/${name}`)?.json().object("static_account").text("password");
}
