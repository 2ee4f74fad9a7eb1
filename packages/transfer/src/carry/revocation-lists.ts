/** The revocation lists of certificate logins. The source keeps only their serial numbers, and the URL of one that it loads. */
import { type Carrier, eachMount, type Joiner } from "./carrier.ts";
import { joinedItems, NOT_IN_SNAPSHOT } from "./joins.ts";

const WHAT = "revocation lists";

const joinList: Joiner = ({ name }, { rows }) => {
  const list = rows.get(`crls/${name}`)?.json();
  if (list === undefined) return NOT_IN_SNAPSHOT;
  const url = list.object("cdp").text("url");
  return { secrets: url === "" ? { serials: Object.keys(list.object("serials").body).sort() } : { url } };
};

export const REVOCATION_LIST_CARRIER: Carrier = {
  understands: { "auth/cert": ["crls/"] },
  joins: { "auth/cert": { "crls/": joinList } },
  after: "login",
  carry: eachMount(WHAT, async (mount, context, tally) => {
    tally.copied(WHAT, joinedItems(context, mount, { what: WHAT, kindPath: "crls/" }).length);
  }),
};
