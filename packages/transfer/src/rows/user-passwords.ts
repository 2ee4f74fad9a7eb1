/** The passwords of userpass, as their hashes. One that was set here stays, unless that was in the rehearsal. */
import { put, sourceOf } from "../import/kind.ts";
import { RowError } from "../snapshot/errors.ts";
import type { Row } from "../snapshot/folder.ts";
import { follow } from "./follow.ts";
import { itemsIn, NOT_IN_SNAPSHOT } from "./joins.ts";
import { eachMount, type RowImporter } from "./row-importer.ts";

const WHAT = "passwords";

export const USERPASS_ROWS: RowImporter = {
  understands: { "auth/userpass": ["user/"] },
  after: "login",
  copy: eachMount(WHAT, async (mount, context, tally) => {
    const { run, copier } = context;
    const wanted = new Map<string, () => string>();
    const users = itemsIn(run, mount, "users/");
    for (const user of users) {
      run.gaps.mended.add(user.path);
      const row = mount.rows.get(`user/${user.name}`);
      const { state, reason = "it was not copied" } = copier.results.get(user.path) ?? {};
      // A user whose settings were changed here is still that user. A withheld one must not log in.
      const isHere = state === "different" ? copier.found(user) !== undefined : state === "equal";
      if (row === undefined) tally.gap(WHAT, user.path, NOT_IN_SNAPSHOT);
      else if (run.administrators.owns(user)) tally.gap(WHAT, user.path, "an administrator has the name here");
      else if (!isHere) tally.gap(WHAT, user.path, `its user did not arrive: ${reason}`);
      else wanted.set(user.name, () => hashOf(row));
    }
    const from = sourceOf(run, { mount: mount.path });
    const arrived = await follow(context, mount, {
      what: WHAT,
      folder: "users/",
      wanted,
      write: (name, hash, replace) =>
        put(run.target, `${mount.path}users/${name}/password`, {
          password_hash: hash,
          imported_from: from,
          ...(replace && { replace }),
        }),
      isMissing(name) {
        const path = `${mount.path}users/${name}`;
        return copier.writes.get(path) === "new" || context.changedHere()?.has(path) === true;
      },
      // `-delete` removes the user.
      remove: () => Promise.resolve(),
    });
    tally.copied(WHAT, arrived.length);
  }),
};

function hashOf(row: Row): string {
  const hash = row.json().bytes("PasswordHash").toString();
  if (hash === "") throw new RowError("it has no hash of a password");
  return hash;
}
