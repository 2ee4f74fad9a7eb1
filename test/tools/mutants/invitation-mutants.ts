/** Mutants of the checks of invitations, and of the change of one's own password. */
import { type Mutant, mutantsOf } from "./mutant.ts";

const PEOPLE = "packages/system/src/identity";
const of = (unit: string, test = "invitation") => ({ file: `${PEOPLE}/${unit}.ts`, test: `${PEOPLE}/${test}.test.ts` });

export const INVITATION_MUTANTS: readonly Mutant[] = [
  ...mutantsOf(of("invitation-row"), [
    ["invitation-resets-password", "a link replaces the password of an operator", '=== "invited"', '!== "absent"'],
    ["invitation-outlives-rights", "a link outlives its inviter's policies", "return mayInvite ?", "return true ?"],
    ["invitation-shared-entity", "a link leads to an entity with another login", " && others.length === 0"],
  ]),
  ...mutantsOf(of("accept-invitation"), [
    ["invitation-any-secret", "any secret opens a link", " || !equalBytes(hash, utf8(found.row.secretHash))"],
  ]),
  ...mutantsOf(of("own-password", "own-password"), [
    ["password-change-everywhere", "every mount lets users change passwords", "obstacle !== undefined", "false"],
  ]),
];
