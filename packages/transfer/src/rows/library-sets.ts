/** The library sets of LDAP mounts, with the passwords of their accounts. They lend nothing until the cut-over. */
import { type Body, get, strings } from "../move/kind.ts";
import { RowError } from "../snapshot/errors.ts";
import type { Row } from "../snapshot/folder.ts";
import { StoredJson } from "../snapshot/stored-json.ts";
import { joinedItems, NOT_IN_SNAPSHOT } from "./joins.ts";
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

/** The row is a JSON text, and no object. */
function passwordOf(row: Row | undefined): string {
  if (row === undefined) throw new RowError("an account of the set has no password");
  return StoredJson.parse(`{"password":${row.text()}}`).text("password");
}
