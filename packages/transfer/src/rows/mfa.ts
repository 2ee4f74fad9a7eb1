/** Second factors: the secrets of the services that check them, and the TOTP seeds of entities. */
import { type Body, put } from "../import/kind.ts";
import { RowError } from "../snapshot/errors.ts";
import type { Folder, Row } from "../snapshot/folder.ts";
import type { Message } from "../snapshot/message.ts";
import type { SnapshotMount } from "../snapshot/snapshot.ts";
import { follow } from "./follow.ts";
import { itemsIn, joinedItems, NOT_IN_SNAPSHOT } from "./joins.ts";
import { eachMount, type Joiner, type RowContext, type RowImporter } from "./row-importer.ts";
import { totpAlgorithm } from "./totp-keys.ts";

const [SERVICES, ENROLMENTS] = ["secrets of MFA services", "TOTP enrolments"];
/** The members of PingID's file, in the order of their fields. */
const PING_PROPERTIES = [
  "use_base64_key",
  "use_signature",
  "token",
  "idp_url",
  "org_alias",
  "admin_url",
  "authenticator_url",
];

/** `field` has the service's settings. `owner` pairs a setting that names the account with its field there. */
const service =
  (field: number, [setting, ownerField]: readonly [string, number], secrets: (settings: Message) => Body): Joiner =>
  ({ name, body }, { namespace }) => {
    const settings = namespace.rows.get(`sys/login-mfa/method/${name}`)?.message().message(field);
    return settings === undefined || settings.text(ownerField) !== body[setting]
      ? NOT_IN_SNAPSHOT
      : { secrets: secrets(settings) };
  };

const JOINS: Readonly<Record<string, Joiner>> = {
  "mfa/method/okta/": service(7, ["org_name", 1], (okta) => ({ api_token: okta.text(2) })),
  "mfa/method/duo/": service(8, ["api_hostname", 3], (duo) => ({
    integration_key: duo.text(1),
    secret_key: duo.text(2),
  })),
  "mfa/method/pingid/": service(9, ["org_alias", 5], (ping) => {
    const valueAt = (field: number): string =>
      field === 2 ? String(ping.flag(field)) : ping.text(field).replaceAll("\\", "\\\\");
    const file = PING_PROPERTIES.map((name, index) => `${name}=${valueAt(index + 1)}\n`).join("");
    return { settings_file_base64: Buffer.from(file).toString("base64") };
  }),
};

export const MFA_ROWS: RowImporter = {
  understands: { identity: ["packer/"], system: ["login-mfa/", "mfa/totpkeys/"] },
  joins: { identity: JOINS },
  // No login arrives before the second factor that it asks for.
  after: "alias",
  copy: eachMount(ENROLMENTS, async (mount, context, tally) => {
    if (mount.type !== "identity") return;
    for (const kindPath of Object.keys(JOINS))
      tally.copied(SERVICES, joinedItems(context, mount, { what: SERVICES, kindPath }).length);
    for (const { path } of itemsIn(context.run, mount, "mfa/method/totp/")) context.run.gaps.mended.add(path);
    tally.copied(ENROLMENTS, (await copyEnrolments(mount, context)).length);
  }),
};

async function copyEnrolments(mount: SnapshotMount, context: RowContext): Promise<readonly string[]> {
  const { run, copier, snapshot, tally } = context;
  const wanted = new Map<string, () => Body>();
  const stores = [mount.namespace.rows, ...snapshot.namespaces.map(({ rows }) => rows), snapshot.root];
  for (const entity of entitiesOf(mount)) {
    // Only the entity says that it is enrolled: the row of a seed outlives its destruction.
    for (const enrolment of entity.messages(10)) {
      const [entityId, methodId] = [entity.text(2), enrolment.text(1)];
      const name = `${methodId}/${entityId}`;
      if (rowIn(stores, `sys/login-mfa/method/${methodId}`) === undefined)
        tally(mount).left(ENROLMENTS, "their method was deleted");
      else if (copier.ids.get(entityId) === undefined) tally(mount).gap(ENROLMENTS, name, "its entity did not arrive");
      else if (copier.ids.get(methodId) === undefined) tally(mount).gap(ENROLMENTS, name, "its method did not arrive");
      else wanted.set(name, () => seedOf(enrolment.message(2).message(2), rowIn(stores, `sys/mfa/totpkeys/${name}`)));
    }
  }
  const idsOf = (name: string): Body => {
    const [method, entity] = name.split("/").map((id) => copier.ids.get(id) ?? id);
    return { method_id: method, entity_id: entity };
  };
  const path = `${mount.path}import/totp`;
  const changed = context.changedHere();
  const replace = changed && { replace: true };
  for (const name of enrolledHere(mount, context).filter((each) => !wanted.has(each)))
    await tally(mount).attempt(ENROLMENTS, name, () => put(run.target, path, { ...idsOf(name), ...replace }));
  return follow(context, mount, {
    what: ENROLMENTS,
    folder: "mfa/totp/",
    wanted,
    write: (name, seed) => put(run.target, path, { ...idsOf(name), ...seed, ...replace }),
    // The rehearsal may have destroyed any of them. The destination leaves an equal one as it is.
    isMissing: () => changed !== undefined,
    // The entity or the method may be gone.
    remove: (name) => run.target.call({ method: "PUT", path, body: JSON.stringify(idsOf(name)) }, [400]),
  });
}

/** Returns the names of the enrolments that the source's entities have made in the rehearsal, with the source's methods. */
function enrolledHere(mount: SnapshotMount, { copier, changedHere }: RowContext): readonly string[] {
  const folder = `${mount.path}mfa/totp/`;
  const names = [...(changedHere() ?? [])].flatMap((path) =>
    path.startsWith(folder) ? path.slice(folder.length) : [],
  );
  return names.filter((name) => name.split("/").every((id) => copier.ids.get(id) === id));
}

export function* entitiesOf({ rows }: SnapshotMount): Generator<Message, void> {
  for (const bucket of rows.folder("packer/buckets/").all()) {
    for (const item of bucket.compressedMessage().messages(2)) yield item.message(2).message(2);
  }
}

/** A method may belong to a namespace above that of the entity. */
function rowIn(stores: readonly Folder[], path: string): Row | undefined {
  return stores.map((rows) => rows.get(path)).find((row) => row !== undefined);
}

/** An enrolment keeps the settings that its method had, as the entity's app does. */
function seedOf(settings: Message, row: Row | undefined): Body {
  const key = row?.json().text("key");
  if (!key) throw new RowError("the enrolment has no seed");
  return {
    key,
    period: settings.integer(2),
    algorithm: totpAlgorithm(settings.integer(3)),
    digits: settings.integer(4),
  };
}
