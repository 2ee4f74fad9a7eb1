/** The revocation lists of certificate logins. The source keeps only their serial numbers, and the URL of one that it loads. */

import { joining, NOT_IN_SNAPSHOT } from "./joins.ts";
import type { Joiner, RowImporter } from "./row-importer.ts";

const joinList: Joiner = ({ name }, { rows }) => {
  const list = rows.get(`crls/${name}`)?.json();
  if (list === undefined) return NOT_IN_SNAPSHOT;
  const url = list.object("cdp").text("url");
  return { secrets: url === "" ? { serials: Object.keys(list.object("serials").body).sort() } : { url } };
};

export const REVOCATION_LIST_ROWS: RowImporter = joining("revocation lists", { "auth/cert": { "crls/": joinList } });
