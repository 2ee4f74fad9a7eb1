/** Works out the settings that the copy of an object should have. */
import type { ImportRun } from "./import-run.ts";
import { looserSettings } from "./inherited.ts";
import { type Body, type Item, pick, without } from "./kind.ts";
import type { Provenance } from "./provenance.ts";
import { differences, emptied } from "./settings.ts";
import { AUTH_MOUNTS } from "./system-kinds.ts";
import { Writable } from "./writable.ts";
import { creationPath, fieldsApart } from "./write-item.ts";

export interface Wanted {
  readonly body: Body;
  /** The fields with a value that the destination does not take. */
  readonly lost: readonly string[];
}

export class WantedSettings {
  readonly #run: ImportRun;
  readonly #provenance: Provenance;
  readonly #writable: Writable;

  constructor(run: ImportRun, provenance: Provenance) {
    this.#run = run;
    this.#provenance = provenance;
    this.#writable = new Writable(run.target);
  }

  /** `settings` are the source's, with the destination's IDs. `isMounted` is false if a plan only assumes the mount. */
  async of(item: Item, found: Item | undefined, settings: Body, isMounted: boolean): Promise<Wanted> {
    const { kind } = item;
    // A mount that was here before keeps its description, and a role that rotates here has its own password.
    const isCreated = this.#run.record.get(item.path)?.created !== undefined;
    const isOwnMount = kind.stage === "mount" && found !== undefined && !isCreated;
    const rotates = kind.pauses === true && found !== undefined && found.body["paused"] !== true;
    const own = isOwnMount ? ["description", "local", "seal_wrap"] : rotates ? (kind.handsOut ?? []) : [];
    // `setup` and `invite` offer their auth method on the login page, and the people of this cluster need it there.
    const isListed = isOwnMount && found.body["listing_visibility"] === "unauth";
    const body = { ...without(settings, own), ...(isListed && { listing_visibility: "unauth" }) };
    // An export leaves a mount as it is, which matters only if that lifts a restriction of its logins.
    if (isOwnMount && this.#run.addsOnly)
      return { body: pick(body, kind === AUTH_MOUNTS ? looserSettings(found.body, body) : []), lost: [] };
    if (kind.write !== undefined) return { body, lost: [] };

    const apart = fieldsApart(kind);
    const path = isMounted ? (found?.path ?? creationPath(item)) : undefined;
    const omitted = this.#provenance.importedFields(item, found).filter((name) => (item.body[name] ?? null) === null);
    const cleared = emptied(without(pick(found?.body ?? {}, omitted), own));
    const split = await this.#writable.split(kind, path, without({ ...body, ...cleared }, apart));
    // A field that cannot be written is not lost if it has the same value here.
    const lost = differences(found?.body ?? {}, pick(body, split.unknown));
    return { body: { ...split.body, ...pick(body, apart) }, lost };
  }
}
