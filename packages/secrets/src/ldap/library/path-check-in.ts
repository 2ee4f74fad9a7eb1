/** `library/NAME/check-in` and `library/manage/NAME/check-in`: take accounts back by rotating their passwords. */
import {
  definePath,
  type LogicalResponse,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  refused,
  requireCutOver,
} from "@strongroom/logical";
import type { Loan } from "../account-row.ts";
import { NAME_FIELD, nameOf } from "../names.ts";
import { rotate } from "../rotation.ts";
import { isBorrower } from "./loan.ts";
import { type Member, membersOf, SETS } from "./set-row.ts";

export function pathCheckIn({ forced }: { readonly forced: boolean }): PathDefinition {
  return definePath({
    pattern: forced ? "library/manage/*name/check-in" : "library/*name/check-in",
    effect: { class: "rotation", ...(forced && { also: "library/*name/check-in" }) },
    caseless: true,
    fields: {
      ...NAME_FIELD,
      service_account_names: {
        type: "comma-string-slice",
        description: "Optional if only one account is checked out.",
      },
    },
    operations: {
      update: {
        summary: forced ? "Check in accounts of any borrower." : "Check in the client's accounts.",
        longestMs: OUTSIDE_LIMIT_MS,
        handler: (context, request, fields) => {
          const { storage } = context;
          const set = SETS.require(storage, nameOf(fields));
          const mayEnd = (loan: Loan): boolean =>
            forced || set.settings.disable_check_in_enforcement || isBorrower(request, loan);
          const members = select(membersOf(storage, set), fields.get("service_account_names") ?? [], mayEnd);
          for (const { account } of members) requireCutOver(context, account.loan?.move, "checks this account in");
          return checkIn(members);
        },
      },
    },
    synopsis: "Returns accounts to their set.",
    description: "An account is available again once the directory has its new password.",
  });
}

/** Leaves out accounts that are checked in already. Throws `LogicalError`. */
function select(
  members: readonly Member[],
  names: readonly string[],
  mayEnd: (loan: Loan) => boolean,
): readonly Member[] {
  const returnable = members.filter(({ account: { loan } }) => loan !== undefined && mayEnd(loan));
  if (names.length === 0) {
    if (returnable.length <= 1) return returnable;
    throw refused('several accounts are checked out: name them in "service_account_names"');
  }
  for (const name of names) {
    const account = members.find((member) => member.account.username === name)?.account;
    if (account === undefined) throw refused(`${JSON.stringify(name)} is not in the set`);
    if (account.loan !== undefined && !mayEnd(account.loan)) {
      throw refused(`${JSON.stringify(name)} is on loan to another client: that client or an operator can check it in`);
    }
  }
  return returnable.filter(({ account }) => names.includes(account.username));
}

function checkIn(members: readonly Member[]): LogicalResponse {
  return {
    kind: "effect",
    run: async (effect) => {
      for (const { id, account } of members) await rotate(effect, id, ({ loan }) => loan?.id === account.loan?.id);
      return { kind: "data", data: { check_ins: members.map(({ account }) => account.username) } };
    },
  };
}
