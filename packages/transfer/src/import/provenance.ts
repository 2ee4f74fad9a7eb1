/** Tells who has last written an object of the destination: its server, a login, an import or an operator. */
import type { ImportRun } from "./import-run.ts";
import { mountPathOf, readItem } from "./inventory.ts";
import { type Item, pick, without } from "./kind.ts";
import { LoginEntities } from "./login-entities.ts";
import { isSet, normal, otherSettings } from "./settings.ts";
import { AUTH_MOUNTS } from "./system-kinds.ts";

export class Provenance {
  readonly loginEntities: LoginEntities;
  readonly #run: ImportRun;

  constructor(run: ImportRun) {
    this.#run = run;
    this.loginEntities = new LoginEntities(run.to.items, run.record);
  }

  /** True if no client has written to the object: it is as its server or a login has made it. */
  isUntouched(found: Item): boolean {
    return hasDefaults(found) || this.isBlank(found) || this.loginEntities.of(found) !== undefined;
  }

  /** True if a single object still has the settings that its mount was created with. */
  isBlank(found: Item): boolean {
    return this.#hasDigest(found, `${found.path}?default`);
  }

  /** True if the object is as the import has left it. `path` is the one at the source. */
  isAsImported(found: Item, path: string): boolean {
    return this.#hasDigest(found, path);
  }

  /** Returns the settings with a value here that the source shows, or has shown to an earlier import. */
  importedFields({ kind, path, body }: Item, found: Item | undefined): readonly string[] {
    const shown = [...otherSettings(body, []), ...(this.#run.record.get(path)?.fields ?? [])];
    return otherSettings(pick(found?.body ?? {}, shown), kind.computed ?? []);
  }

  /** Records that `stored` is the copy of `item`. */
  remember(item: Item, stored: Item, { partial, created }: { partial: boolean; created?: boolean }): void {
    const { record } = this.#run;
    const { kind } = item;
    record.set(`${item.path}?default`, undefined);
    record.set(item.path, {
      digest: this.#digest(stored),
      base: item.mount + kind.path,
      fields: this.importedFields(item, stored),
      ...(stored.path !== item.path && { path: stored.path }),
      ...(partial && { partial }),
      ...((created || record.get(item.path)?.created) && { created: true }),
      ...((kind.stage === "login" || kind.stage === "alias" || kind === AUTH_MOUNTS) && { login: true }),
    });
  }

  /** Records a single object as untouched, so that a run after an interruption tells it from an operator's settings. */
  async rememberDefault(item: Item): Promise<void> {
    const { target, record, to } = this.#run;
    const blank = await readItem(target, item.kind, item, true);
    if (blank === undefined) return;
    record.set(`${item.path}?default`, { digest: this.#digest(blank) });
    // Settings that are equal already are not written. Some cannot be, such as the default issuer of a mount without one.
    to.items.set(blank.path, blank);
  }

  /** Records the single objects of a mount that the import has just created. */
  async rememberDefaults(mount: Item): Promise<void> {
    const path = mountPathOf(mount);
    for (const item of this.#run.from.items.values()) {
      if (item.mount === path && item.name === "") await this.rememberDefault(item);
    }
    await this.#run.record.save();
  }

  #hasDigest(found: Item, entry: string): boolean {
    const digest = this.#run.record.get(entry)?.digest;
    return digest !== undefined && digest === this.#digest(found);
  }

  #digest({ path, kind, body }: Item): string {
    const settings = Object.entries(without(kind.own?.(body) ?? body, [...(kind.computed ?? []), "last_update_time"]));
    const set = settings.filter(([, value]) => isSet(value)).map(([name, value]) => [name, normal(value, name)]);
    return this.#run.record.digest(path, Object.fromEntries(set));
  }
}

/** True for an object with the settings that a server has before an operator changes them. */
export function hasDefaults({ kind, name, body }: Item): boolean {
  return kind.isDefault?.(body, name) ?? (name === "" && !Object.values(body).some(isSet));
}
