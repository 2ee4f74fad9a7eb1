/**
 * Finds the owner of an alias by its name, for entities and groups alike. A name is stored as it is written. A second
 * row lists the names with capital letters under their lower-case form, for auth methods that ignore case.
 */

import { type AliasCase, flatMapPaced } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { type IdentityRows, readJson, readText, writeJson, writeText } from "./identity-rows.ts";
import { isName, segmentOf } from "./names.ts";

/** Bounds the row. A name with more spellings is still found by each of them exactly. */
const MAX_SPELLINGS = 32;

/** The name of a user or group in one auth method. */
export interface AliasName {
  readonly mountAccessor: string;
  readonly name: string;
}

export interface ReportedName extends AliasName {
  /** Undefined if the auth method reports each name in only one spelling. */
  readonly aliasCase: AliasCase | undefined;
}

export interface AliasMatches {
  /** The owners of the aliases that the name stands for. That of the exact spelling comes first. */
  readonly ownerIds: readonly string[];
  /** True if an alias differs from the name only in case, and does not match it. */
  readonly hasLookalike: boolean;
}

export class AliasNames {
  readonly #rows: IdentityRows;
  readonly #directory: string;

  constructor(rows: IdentityRows, directory: string) {
    this.#rows = rows;
    this.#directory = directory;
  }

  /** The owner of the alias with exactly this spelling. */
  ownerOf(tx: Transaction, alias: AliasName): string | undefined {
    return isName(alias.name) ? readText(this.#rows.view(tx), this.#path(alias)) : undefined;
  }

  /** Guards that no other spelling exists, so concurrent first logins create one entity. */
  match(tx: Transaction, { mountAccessor, name, aliasCase }: ReportedName): AliasMatches {
    const ownersOf = (names: readonly string[]): readonly string[] =>
      names.flatMap((each) => this.ownerOf(tx, { mountAccessor, name: each }) ?? []);
    const exact = ownersOf([name]);
    if (aliasCase === undefined || !isName(name)) return { ownerIds: exact, hasLookalike: false };
    const spellings = [name.toLowerCase(), ...this.#spellings(tx, { mountAccessor, name })];
    const others = ownersOf(spellings.filter((each) => each !== name));
    return aliasCase === "ignored"
      ? { ownerIds: [...exact, ...others], hasLookalike: false }
      : { ownerIds: exact, hasLookalike: others.length > 0 };
  }

  /** Replaces any other owner of the name. */
  add(tx: Transaction, alias: AliasName, ownerId: string): void {
    writeText(this.#rows.view(tx), this.#path(alias), ownerId);
    this.#addSpelling(tx, alias);
  }

  remove(tx: Transaction, alias: AliasName): void {
    const view = this.#rows.view(tx);
    view.delete(this.#path(alias));
    if (!hasCapitals(alias)) return;
    const names = this.#spellings(tx, alias).filter((name) => name !== alias.name);
    if (names.length === 0) view.delete(this.#spellingsPath(alias));
    else writeJson(view, this.#spellingsPath(alias), { names });
  }

  /** Looks at `limit` aliases in storage order. Returns those whose spelling is not listed, and the position from which to continue. */
  async page(
    tx: Transaction,
    options: { readonly after: Uint8Array | undefined; readonly limit: number },
  ): Promise<{ readonly unlisted: readonly AliasName[]; readonly last: Uint8Array | undefined }> {
    const rows = await this.#rows.view(tx).walk(`${this.#directory}/`, options);
    const unlisted = await flatMapPaced(tx.pacer, rows, ({ path }) => {
      const [, mountAccessor = "", name = ""] = path.split("/").map(decodeURIComponent);
      const alias = { mountAccessor, name };
      return hasCapitals(alias) && !this.#spellings(tx, alias).includes(name) ? [alias] : [];
    });
    return { unlisted, last: rows.at(-1)?.storageKey };
  }

  /** Lists the spellings of the aliases that still exist. */
  async list(tx: Transaction, aliases: readonly AliasName[]): Promise<void> {
    for (const alias of aliases) {
      if (this.ownerOf(tx, alias) !== undefined) this.#addSpelling(tx, alias);
      await tx.pacer.step();
    }
  }

  #addSpelling(tx: Transaction, alias: AliasName): void {
    if (!hasCapitals(alias)) return;
    const names = this.#spellings(tx, alias);
    if (names.includes(alias.name) || names.length >= MAX_SPELLINGS) return;
    writeJson(this.#rows.view(tx), this.#spellingsPath(alias), { names: [...names, alias.name] });
  }

  #spellings(tx: Transaction, alias: AliasName): readonly string[] {
    const row = readJson<{ readonly names: readonly string[] }>(this.#rows.view(tx), this.#spellingsPath(alias));
    return row?.names ?? [];
  }

  #path({ mountAccessor, name }: AliasName): string {
    return `${this.#directory}/${segmentOf(mountAccessor)}/${segmentOf(name)}`;
  }

  #spellingsPath({ mountAccessor, name }: AliasName): string {
    return `${this.#directory}-lower/${segmentOf(mountAccessor)}/${segmentOf(name.toLowerCase())}`;
  }
}

/** Throws unless the client may lead another login to this entity or group. */
export type BindingCheck = (owner: { readonly id: string; readonly name: string }) => void;

/**
 * Runs `check` if a change of the aliases leads a new login to an existing owner. The stores call it for every change, so
 * an endpoint cannot bind an alias without a check.
 */
export function checkBinding(
  owner: Parameters<BindingCheck>[0],
  { before, after }: { readonly before: readonly AliasName[]; readonly after: readonly AliasName[] },
  check: BindingCheck | undefined,
): void {
  const isKnown = ({ mountAccessor, name }: AliasName): boolean =>
    before.some((old) => old.mountAccessor === mountAccessor && old.name === name);
  if (!after.every(isKnown)) present(check, "an alias is bound only with a check of the client's permission")(owner);
}

function hasCapitals({ name }: AliasName): boolean {
  return name !== name.toLowerCase();
}
