/**
 * Caches what reviews and logs read from whole mounts. Login roles and issued credentials last until the mount's next write, since
 * they may depend on any row.
 */
import type { BarrierView } from "@strongroom/barrier";
import type { Backend, DecodedFolder, IssuedCredential, LoginRole, WalkedStorage } from "@strongroom/logical";
import type { Invalidation, Transaction } from "@strongroom/storage";
import { folderSource } from "../common/folder-source.ts";
import { RangeCache, type RangeRow } from "../common/range-cache.ts";

/** Enough for about 40,000 roles and users, and as many credentials. */
const BYTES_OF_A_KIND = 32 * 1024 * 1024;
/** Enough for the versions of about 400,000 secrets. */
const WALKED_BYTES = 128 * 1024 * 1024;
/** The memory of a role or a credential besides its names. */
const ITEM_BYTES = 512;
const ITEMS_A_PAGE = 64;

/** A mount as one transaction sees it. */
export interface OpenMount {
  readonly tx: Transaction;
  readonly backend: Backend;
  readonly storage: BarrierView;
}

export class MountLists {
  readonly #roles = new RangeCache<LoginRole>(BYTES_OF_A_KIND);
  readonly #credentials = new RangeCache<IssuedCredential>(BYTES_OF_A_KIND);
  readonly #walks = new RangeCache<unknown>(WALKED_BYTES);

  loginRoles({ tx, backend, storage }: OpenMount): AsyncGenerator<readonly LoginRole[]> {
    async function* readAll(): AsyncGenerator<readonly RangeRow<LoginRole>[]> {
      const roles = (await backend.loginRoles?.(storage)) ?? [];
      for (let at = 0; at < roles.length; at += ITEMS_A_PAGE)
        yield roles.slice(at, at + ITEMS_A_PAGE).map((role) => rowOf(role, [role.path, ...role.policies]));
    }
    return this.#roles.pages({ tx, prefix: storage.directoryKey(""), readAll });
  }

  /** Yields the credentials that are valid at `nowMs`. */
  async *credentials({ tx, backend, storage }: OpenMount, nowMs: number): AsyncGenerator<readonly IssuedCredential[]> {
    async function* readAll(): AsyncGenerator<readonly RangeRow<IssuedCredential>[]> {
      for await (const each of backend.credentials?.list(storage, nowMs) ?? [])
        yield [rowOf(each, [each.rolePath, each.accessor])];
    }
    for await (const page of this.#credentials.pages({ tx, prefix: storage.directoryKey(""), readAll }))
      yield page.filter(({ expiresMs = Infinity }) => nowMs < expiresMs);
  }

  walked(tx: Transaction, view: BarrierView): BarrierView & WalkedStorage {
    const pages = <T>(folder: DecodedFolder<T>) =>
      this.#walks.pages(folderSource(tx, { ...folder, view })) as AsyncGenerator<readonly T[]>;
    return Object.assign(view, { pages });
  }

  onInvalidation(event: Invalidation): void {
    this.#walks.onInvalidation(event);
    this.#roles.onInvalidation(event);
    this.#credentials.onInvalidation(event);
  }
}

/** No single row is ever read again, so none needs an ID. */
function rowOf<T>(value: T, names: readonly string[]): RangeRow<T> {
  return { id: "", value, bytes: names.reduce((sum, { length }) => sum + length, ITEM_BYTES) };
}
