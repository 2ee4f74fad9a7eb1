/** The entities, groups, tokens and login roles in the output of `who-can` and `diff`. */

export interface Holder {
  readonly kind: string;
  readonly namespace?: string;
  readonly id: string;
  readonly name: string;
}

const KINDS = ["entity", "group", "token", "role"];

export function inOrder<T extends Holder>(holders: readonly T[]): readonly T[] {
  return holders.toSorted(
    (a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind) || (a.name < b.name ? -1 : Number(a.name > b.name)),
  );
}

/** Returns the cells for the kind, the name and the id. The id of a role is its name. */
export function holderCells({ kind, namespace = "", id, name }: Holder): readonly string[] {
  return [kind, namespace + name, id === name ? "" : id];
}
