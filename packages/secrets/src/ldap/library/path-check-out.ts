/** `library/NAME/check-out`: lends an account. Loan and lease are one transaction, and the directory is not contacted. */
import {
  definePath,
  type Fields,
  type LogicalRequest,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { NAME_FIELD, nameOf } from "../names.ts";
import { markOf } from "../root-session.ts";
import { lend, loanGrant } from "./loan.ts";
import { isAvailable, membersOf, SETS } from "./set-row.ts";

const FIELDS = {
  ...NAME_FIELD,
  ttl: { type: "duration", default: 0, description: "Duration of the check-out, at most the set's ttl." },
} as const;

export const pathCheckOut: PathDefinition = definePath({
  pattern: "library/*name/check-out",
  effect: "credential",
  returnsSecrets: ["password"],
  caseless: true,
  fields: FIELDS,
  operations: { update: { summary: "Check out an available account.", handler: checkOut } },
  synopsis: "Lends an account of a set.",
  description: "The account is checked in when its lease ends.",
});

function checkOut(context: RequestContext, request: LogicalRequest, fields: Fields<typeof FIELDS>): LogicalResponse {
  const { storage } = context;
  const set = nameOf(fields);
  const members = membersOf(storage, SETS.require(storage, set));
  if (members.some(({ account }) => account.paused)) {
    throw refused("the set is paused: end the pause with paused=false, or with `strongroom cut-over`");
  }
  const member = members.find(isAvailable);
  if (member === undefined) throw refused("No service accounts available for check-out.");
  const lease = lend(context, member, { set, borrower: present(request.caller, "the library needs a token") });
  return {
    kind: "data",
    data: { password: member.account.password, service_account_name: member.account.username },
    lease: loanGrant(storage, { ...lease, ttlSeconds: fields.get("ttl"), ...markOf(context) }),
  };
}
