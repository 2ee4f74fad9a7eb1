/** Decides whether the source's object may replace what the destination has in its place. Each reason is a clause. */
import type { ImportRun } from "./import-run.ts";
import { type Body, type Item, secretsOf, without } from "./kind.ts";
import type { LockOuts } from "./lock-outs.ts";
import type { Provenance } from "./provenance.ts";
import type { Imported } from "./record.ts";
import { command, differences, isSet } from "./settings.ts";
import { ENTITY_ALIASES } from "./system-kinds.ts";

interface Change {
  readonly item: Item;
  readonly wanted: Body;
  /** Changes an earlier copy without `-replace`. */
  readonly force: boolean;
  /** The write has the object's secrets, so it removes none. */
  readonly hasSecrets: boolean;
}

export class Conflicts {
  readonly #run: ImportRun;
  readonly #provenance: Provenance;
  readonly #lockOuts: LockOuts;

  constructor(run: ImportRun, provenance: Provenance, lockOuts: LockOuts) {
    this.#run = run;
    this.#provenance = provenance;
    this.#lockOuts = lockOuts;
  }

  /** Returns the reason for which the destination stays as it is. */
  of(change: Change, found: Item | undefined): string | undefined {
    const earlier = this.#run.record.get(change.item.path);
    if (found === undefined && this.#wasOffboarded(change.item))
      return `it was offboarded here${this.#remedyForEndedAccess()}`;
    if (found === undefined) return earlier && this.#withDeletion(change.item, earlier);
    const fields = differences(found.body, change.wanted).join(", ");
    if (this.#run.addsOnly && !this.#provenance.isBlank(found)) return `it differs in ${fields}`;
    const needed = this.#run.administrators.objectionToChange(found, change.wanted);
    if (needed !== undefined) return needed;
    if (earlier === undefined) return this.#withLocalObject(change, found, fields);
    return this.#withEarlierCopy(change, found, { fields, earlier });
  }

  /** Until the cut-over of a complete move the source wins, but access that was ended here outside its rehearsal stays so. */
  #withDeletion({ kind, path }: Item, { login }: Imported): string | undefined {
    const hasEndedAccess = (login === true || kind.withId !== undefined) && !this.#run.record.isRehearsed(path);
    if (this.#run.snapshot !== undefined && !hasEndedAccess) return undefined;
    return `it was deleted here${this.#remedyForEndedAccess()}`;
  }

  #wasOffboarded({ id = "", path }: Item): boolean {
    return this.#run.offboarded.has(id) || this.#run.offboarded.has(path);
  }

  #withLocalObject({ item, wanted }: Change, found: Item, fields: string): string | undefined {
    const givesWay =
      this.#provenance.isUntouched(found) || isBegun(item, found, wanted) || item.kind.isBridged?.(found.body);
    if (givesWay) return undefined;
    return `it was made here, and differs in ${fields}${remedyFor(found, this.#lockOuts.includes(found))}`;
  }

  #withEarlierCopy(
    { item, force, hasSecrets }: Change,
    found: Item,
    { fields, earlier }: { readonly fields: string; readonly earlier: Imported },
  ): string | undefined {
    const { snapshot, replace, record } = this.#run;
    const isRehearsed = record.isRehearsed(item.path) && found.body["offboarded"] !== true;
    const sourceWins = snapshot !== undefined && (found.body["disabled"] !== true || isRehearsed);
    if (!sourceWins && !this.#provenance.isAsImported(found, item.path))
      return `it was changed here, and ${found.path} differs in ${fields}${this.#remedyForEndedAccess()}`;
    if (this.#lockOuts.includes(found)) return `its entity was disabled here${this.#remedyForEndedAccess()}`;
    if (item.kind.replacesAll && secretsOf(item).length > 0 && !hasSecrets)
      return `the source has changed ${fields}, and writing it would remove its secret here`;
    return replace || force || earlier.partial ? undefined : `it differs in ${fields}; -replace brings the change`;
  }

  #remedyForEndedAccess(): string {
    return this.#run.snapshot === undefined ? "" : ". End its access at the source too, and import again with -delete";
  }
}

/** Says how an object that was made here gives way to that of the source. */
function remedyFor({ kind, path }: Item, locksOut: boolean): string {
  // Deleting a mount or a key would destroy data, and deleting a disabled entity would let its client in.
  if (kind.write || locksOut) return "";
  const givesAccess = kind.stage === "identity" || kind.stage === "alias" || kind.stage === "login";
  const care = givesAccess
    ? "Deleting it ends the access that it gives, which may be your own. Give that in another way first. Then, to"
    : "To";
  return `. ${care} take the source's: ${command("delete", path)}`;
}

/** True if `found` is what an import leaves that is interrupted between the two requests for one object. */
function isBegun({ kind, id, body }: Item, found: Item, wanted: Body): boolean {
  if (kind === ENTITY_ALIASES) {
    return found.body["canonical_id"] === wanted["canonical_id"] && !isSet(found.body["custom_metadata"]);
  }
  if (found.body["offboarded"] || (found.body["disabled"] && !body["disabled"])) return false;
  const others = without(found.body, [...(kind.withId?.fields ?? []), ...(kind.computed ?? [])]);
  return kind.withId !== undefined && found.id === id && !Object.values(others).some(isSet);
}
