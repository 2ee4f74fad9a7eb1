import type { Outcome } from "../copy-secrets.ts";
import type { CompleteImport } from "../rows/complete-move.ts";
import type { CertificatesOutcome } from "./certificates.ts";
import type { Copier } from "./copier.ts";
import type { Deleter } from "./deletions.ts";
import type { ImportRun } from "./import-run.ts";

export interface ImportOutcome {
  readonly run: ImportRun;
  readonly copier: Copier;
  /** `overwritten` has the paths of the copies whose changes the import has destroyed. */
  readonly secrets: Outcome & { readonly overwritten: readonly string[] };
  readonly certificates: CertificatesOutcome;
  readonly deleter: Deleter;
  /** The names that were not reserved, and the problems of bridges. */
  readonly bridge: ReadonlyMap<string, string>;
  /** The entities that arrived disabled, and the issuers that publish nothing, with sentences that say why. */
  readonly disabled: ReadonlyMap<string, string>;
  /** The logins and issuers that work here although a restriction is missing, with the reasons. */
  readonly exposed: ReadonlyMap<string, string>;
  /** The logins of a file that arrived only because of `-accept`, with the reasons. */
  readonly accepted: ReadonlyMap<string, string>;
  /** What a complete move has proven, copied and left. */
  readonly completeImport: CompleteImport | undefined;
}
