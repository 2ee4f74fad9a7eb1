/** The leases of dynamic users and of check-outs that a complete move brings. */
import { type ImportedLeaseHooks, type RequestContext, refused, type VaultLease } from "@strongroom/logical";
import { ACCOUNTS } from "./account-row.ts";
import type { UserLease } from "./dynamic/leased-user.ts";
import { renderLdif } from "./dynamic/user-plan.ts";
import { type LoanLease, lend } from "./library/loan.ts";
import { membersOf, SETS } from "./library/set-row.ts";

const TEMPLATE_FIELDS = [
  "Username",
  "Password",
  "IssueTime",
  "IssueTimeSeconds",
  "ExpirationTime",
  "ExpirationTimeSeconds",
];

export const IMPORTED_LEASES: ImportedLeaseHooks = {
  add: (context, lease) =>
    lease.data.text("set_name") === "" ? importedUser(context, lease) : importedLoan(context, lease),
  remove(storage, internal) {
    const lease = internal as UserLease | LoanLease;
    const account = lease.kind === "loan" ? ACCOUNTS.read(storage, lease.accountId) : undefined;
    if (lease.kind !== "loan" || account?.loan?.id !== lease.loanId) return;
    const { loan: _loan, ...returned } = account;
    ACCOUNTS.write(storage, lease.accountId, returned);
  },
};

/** Vault stores the template of the deletion with its values, and fills it in at the revocation. */
function importedUser({ nowMs, entropy }: RequestContext, { data }: VaultLease): UserLease {
  const value = (name: string): string => data.text("template_data", name);
  const fields = Object.fromEntries(TEMPLATE_FIELDS.map((name) => [name, value(name)]));
  const input = { roleName: value("RoleName"), displayName: value("DisplayName"), fields, nowMs, entropy };
  if (/\p{Cc}/u.test(input.displayName + data.required("template_data", "Username"))) {
    throw refused("the name of its user would add a line to the LDIF");
  }
  const deletion = renderLdif({ deletion_ldif: data.required("deletion_ldif") }, "deletion_ldif", input);
  return { kind: "user", role: data.required("name").toLowerCase(), deletion };
}

function importedLoan(context: RequestContext, { data, holder, move }: VaultLease): LoanLease {
  const { storage } = context;
  const [set, username] = [data.required("set_name").toLowerCase(), data.required("service_account_name")];
  const member = membersOf(storage, SETS.require(storage, set)).find(({ account }) => account.username === username);
  if (member === undefined) throw refused("its account is not in the set here");
  if (member.account.loan !== undefined) throw refused("its account is checked out here");
  return lend(context, member, { set, borrower: holder, move });
}
