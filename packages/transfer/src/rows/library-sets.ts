/** The library sets of LDAP mounts, with the passwords of their accounts. They lend nothing until the cut-over. */
import { type Body, get, put, strings } from "../import/kind.ts";
import { RowError } from "../snapshot/errors.ts";
import type { Row } from "../snapshot/folder.ts";
import { StoredJson } from "../snapshot/stored-json.ts";
import { itemsIn, joinedItems, NOT_IN_SNAPSHOT } from "./joins.ts";
import { eachMount, type Joiner, type RowImporter } from "./row-importer.ts";

const WHAT = "library sets";
const ROWS = ["library/", "checkout/", "password/"];

const joinSet: Joiner = ({ name, body }, { rows }) => {
  const members = rows.get(`library/${name}`)?.json().texts("service_account_names") ?? [];
  const names = strings(body["service_account_names"]);
  if (!names.every((each) => members.includes(each))) return NOT_IN_SNAPSHOT;
  const passwords = Object.fromEntries(names.map((each) => [each, passwordOf(rows.get(`password/${each}`))]));
  return { secrets: { passwords }, fits: (found) => found.body["paused"] === true };
};

export const LIBRARY_ROWS: RowImporter = {
  understands: { ldap: ROWS, openldap: ROWS },
  joins: { ldap: { "library/": joinSet }, openldap: { "library/": joinSet } },
  after: "secrets",
  copy: eachMount(WHAT, async (mount, context, tally) => {
    for (const set of joinedItems(context, mount, { what: WHAT, kindPath: "library/" })) {
      tally.copied(WHAT);
      if (context.plans) continue;
      const here = await get(context.run.target, `${set.path}/status`);
      for (const name of strings(set.body["service_account_names"])) {
        const isLent = mount.rows.get(`checkout/${name}`)?.json().flag("is_available") === false;
        if (!isLent || (here?.[name] as Body | undefined)?.["borrower_client_token"] !== undefined) continue;
        tally.gap(
          "check-outs",
          `${set.path}/${name}`,
          "the account would be lent twice: check it in at the source, and import again",
        );
      }
    }
  }),
};

/** An account belongs to one set at most, so the copies lose their former accounts before any set gains one. */
export const FORMER_ACCOUNTS: RowImporter = {
  understands: LIBRARY_ROWS.understands,
  after: "alias",
  copy: eachMount(WHAT, async (mount, { run, plans }) => {
    for (const { path, body } of plans ? [] : itemsIn(run, mount, "library/")) {
      const copy = run.record.get(path) && run.to.items.get(path)?.body;
      const names = strings(copy?.["service_account_names"]);
      const kept = names.filter((name) => strings(body["service_account_names"]).includes(name));
      if (copy?.["paused"] !== true || kept.length === names.length) continue;
      if (kept.length > 0) await put(run.target, path, { service_account_names: kept });
      // A set cannot be empty. The copier creates it again.
      else await run.target.call({ method: "DELETE", path }).then(() => run.to.items.delete(path));
    }
  }),
};

/** The row is a JSON text, and no object. */
function passwordOf(row: Row | undefined): string {
  if (row === undefined) throw new RowError("an account of the set has no password");
  return StoredJson.parse(`{"password":${row.text()}}`).text("password");
}
