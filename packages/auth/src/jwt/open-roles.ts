/**
 * Refuses the write, of a role or of the configuration, after which a role would admit every customer of a public issuer. A role
 * that does so already, as one of an earlier release may, keeps working and reads as `allow_any_subject=true`.
 */
import {
  bindsNoOwner,
  type LogicalStorage,
  type OpenSetting,
  type PrepareContext,
  publicIssuerOf,
  type RowReader,
  refused,
  SingleRow,
  type TrashRule,
} from "@strongroom/logical";
import { CONFIG, type JwtConfig } from "./config-row.ts";
import { type JwtRole, ROLES } from "./role-row.ts";

export const ANY_SUBJECT_FIELD = {
  type: "bool",
  description:
    "Whether a jwt role may admit every customer of a public issuer, such as GitHub Actions. It stays true until the role names an owner.",
} as const;

export const ANY_SUBJECT: OpenSetting = {
  name: "any_subject",
  risk: "A JWT role admits every customer of a public issuer, such as any repository of GitHub Actions.",
  advice:
    "Only tokens with that subject then log in. For several, write bound_claims with your organization or project instead.",
  isCritical: true,
  safer: { here: "The role must bind a subject, or a claim that names its owner.", field: "allow_any_subject=true" },
  when: [{ allow_any_subject: true }],
  mends: [{ set: { bound_subject: { choice: "the claim sub of the role's clients" } } }],
  // Vault resets these in each write.
  keeps: ["role_type", "bound_claims_type"],
  vault: { when: [{}], withConfig: "admitsStrangers" },
};

const REMEDY =
  "set bound_subject, or bound_claims with your repository, project, organization or tenant. allow_any_subject=true admits them all";
const MAX_NAMED = 10;

/** Counts the writes of roles without an owner. A listing guards nothing, so a write of the configuration reads this row. */
const WRITES = new SingleRow<{ readonly count: number }>({ path: "ownerless-writes", version: 1 });

export function allowsAnySubject(storage: RowReader, role: JwtRole): boolean {
  return isOwnerless(role) && (role.allow_any_subject === true || storedIssuer(storage) !== undefined);
}

/** Stores a role, with the `allow_any_subject` of its write. Throws `LogicalError` if it would admit strangers without that. */
export function storeRole(storage: LogicalStorage, name: string, role: JwtRole, allows: boolean | undefined): void {
  const before = ROLES.read(storage, name);
  const isAllowed = isOwnerless(role) && (allows ?? (before !== undefined && allowsAnySubject(storage, before)));
  if (isOwnerless(role) && !isAllowed) {
    const issuer = storedIssuer(storage);
    if (issuer !== undefined) throw refused(`this role would admit every customer of ${issuer}: ${REMEDY}`);
    WRITES.write(storage, { count: ownerlessWrites(storage) + 1 });
  }
  ROLES.write(storage, name, isAllowed ? { ...role, allow_any_subject: true } : role);
}

/** Checks a restored role like a new one, since the mount may have got a public issuer while it lay in the trash. */
export const RESTORED_ROLE: TrashRule = {
  // An open role of an earlier release does not store that it is open. The configuration shows for which issuer it was.
  keeps: (storage) => (storedIssuer(storage) === undefined ? [] : [CONFIG.path]),
  restore({ storage }, deleted, { name = "" }) {
    const role = ROLES.require(deleted, name);
    deleted.putBack();
    const hasSameIssuer = deleted.holds(CONFIG.path) && storedIssuer(deleted) === storedIssuer(storage);
    storeRole(storage, name, role, role.allow_any_subject === true || hasSameIssuer);
    return [];
  },
};

/** Throws `LogicalError` if `config` would open a role to strangers. The answer holds while `ownerlessWrites` is unchanged. */
export async function checkRolesUnder(storage: PrepareContext["storage"], config: JwtConfig): Promise<void> {
  const issuer = publicIssuerOf(config);
  if (issuer === undefined || issuer === storedIssuer(storage)) return;
  const open = (await ROLES.all(storage)).filter(([, role]) => isOwnerless(role) && role.allow_any_subject !== true);
  if (open.length === 0) return;
  const paths = open.slice(0, MAX_NAMED).map(([name]) => ROLES.path(name));
  throw refused(`${paths.join(", ")} would admit every customer of ${issuer}. In each role, ${REMEDY}`);
}

export function ownerlessWrites(storage: RowReader): number {
  return WRITES.read(storage)?.count ?? 0;
}

function isOwnerless(role: JwtRole): boolean {
  return bindsNoOwner({ ...role, token_bound_cidrs: role.token.boundCidrs });
}

function storedIssuer(storage: RowReader): string | undefined {
  return publicIssuerOf(CONFIG.read(storage) ?? {});
}
