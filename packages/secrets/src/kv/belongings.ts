/** All that belongs to a secret besides its versions. */
import type { Belonging } from "./belonging.ts";
import { LINK_BELONGING } from "./links/link-belonging.ts";
import { MARK_BELONGING } from "./mark-belonging.ts";
import { REFERENCE_BELONGING } from "./references/reference-belonging.ts";
import { REPORT_BELONGING } from "./report-belonging.ts";
import { ROTATION_BELONGING } from "./rotation-belonging.ts";

export const BELONGINGS: readonly Belonging[] = [
  ROTATION_BELONGING,
  MARK_BELONGING,
  REFERENCE_BELONGING,
  LINK_BELONGING,
  REPORT_BELONGING,
];

/** The starts of the rows that are the secret itself, also in the trash. */
export const OWN_ROWS: readonly string[] = ["metadata/", "versions/", "plain/", "generations/", "trash-contents/"];
