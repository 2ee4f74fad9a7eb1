/** The writes that store and remove shares. A share's policy is its record, so it is written first and deleted last. */
import { read, remove, SharingError, write } from "./api.ts";
import { type Group, groupPath } from "./directory.ts";
import { type NamedShare, named, type Recipient } from "./share.ts";
import { policyPath, type State, type StoredShare } from "./state.ts";

export interface Step {
  readonly text: string;
  /** Returns the server's warnings. */
  run(): Promise<readonly string[] | null | undefined> | Promise<void>;
}

export interface Target extends NamedShare {
  /** The time until the share ends, or 0 for never. Without it, the share keeps its end and its members. */
  readonly ttlSeconds?: number;
}

/** When a share ends: at a time in RFC 3339, never, or already. */
type End = { readonly at: string } | "never" | "over";

export class Steps {
  readonly #state: State;
  readonly #done: ReadonlySet<string>;
  readonly #policies: Step[] = [];
  readonly #memberships: Step[] = [];
  readonly #removals: Step[] = [];

  constructor(state: State, done: ReadonlySet<string>) {
    this.#state = state;
    this.#done = done;
  }

  /** No recipient joins before all policies are written, since one of them may keep its rights or its gate. */
  inOrder({ removesFirst }: { readonly removesFirst: boolean }): readonly Step[] {
    const writes = [...this.#policies, ...this.#memberships];
    return removesFirst ? [...this.#removals, ...writes] : [...writes, ...this.#removals];
  }

  /** Adds the steps that are missing for a share. Throws `SharingError` if they would give a lasting one an end. */
  async write(share: Target, policy: string): Promise<void> {
    const { name, to, ttlSeconds } = share;
    const stored = this.#state.stored(name);
    if (ttlSeconds && stored && to.kind !== "application" && (await endOf(this.#state, stored)) === "never") {
      throw new SharingError(`${share.folder} is shared with ${named(to)} without an end. Take that back first.`);
    }
    // Only a person's membership can have an end. The policy of another share expires instead.
    const ttl = to.kind === "person" ? undefined : ttlSeconds;
    const text = `Write the policy ${name}`;
    const { expiration, version = -1, cas_required = false } = stored?.stored ?? {};
    const setsEnd = ttl !== undefined && (ttl > 0 || expiration !== undefined) && !this.#done.has(text);
    if (setsEnd || stored?.stored.policy !== policy) {
      const body = { policy, cas: version, cas_required, ...(ttl === undefined ? { expiration } : { ttl }) };
      this.#policies.push({ text, run: async () => (await write(this.#state.api, policyPath(name), body)).warnings });
    }
    if (ttlSeconds !== undefined && to.kind !== "application") await this.#join(share, ttlSeconds);
  }

  /** Adds the steps that take a share back. Returns a note for each object that stays, because someone has edited it. */
  async remove(share: StoredShare): Promise<readonly string[]> {
    const { api, directory } = this.#state;
    const { name, to } = share;
    const group = to.kind === "application" ? undefined : await directory.groupNamed(name);
    if (to.kind === "application") await this.#endCredentials(share);
    const staysAs = share.isEdited ? "policy" : group && !isUnchanged(group, share) ? "group" : undefined;
    if (group?.temporary_members?.[to.id] !== undefined) {
      const path = `identity/membership/${group.id}/${to.id}`;
      this.#removals.push({ text: `End the membership of ${to.name} in ${name}`, run: () => remove(api, path) });
    }
    if (staysAs === undefined) {
      if (group) this.#removals.push({ text: `Delete the group ${name}`, run: () => remove(api, groupPath(name)) });
      this.#removals.push({ text: deletionText(share), run: () => remove(api, policyPath(name)) });
      return [];
    }
    const members = group?.[memberField(to)] ?? [];
    if (group !== undefined && members.includes(to.id)) {
      const body = { [memberField(to)]: members.filter((id) => id !== to.id), cas: group.modify_index };
      const run = async (): Promise<void> => void (await write(api, groupPath(name), body));
      this.#removals.push({ text: `Remove ${named(to)} from the group ${name}`, run });
    }
    return [`The ${staysAs} ${name} was edited by hand, so it is not deleted.`];
  }

  async #join({ name, to }: NamedShare, ttlSeconds: number): Promise<void> {
    const { api, directory } = this.#state;
    const group = await directory.groupNamed(name);
    const isTimed = to.kind === "person" && ttlSeconds > 0;
    const members = group?.[memberField(to)] ?? [];
    if (!group?.policies.includes(name) || members.includes(to.id) === isTimed) {
      const body = {
        policies: [...new Set([...(group?.policies ?? []), name])],
        [memberField(to)]: [...members.filter((id) => id !== to.id), ...(isTimed ? [] : [to.id])],
        cas: group?.modify_index ?? 0,
      };
      const text = `Write the group ${name}${isTimed ? "" : ` with ${named(to)} as its member`}`;
      this.#memberships.push({ text, run: async () => (await write(api, groupPath(name), body)).warnings });
    }
    const text = `Make ${to.name} a member of ${name} for a limited time`;
    if (!isTimed || this.#done.has(text)) return;
    const run = async (): Promise<void> => {
      const { id = "-" } = (await read<Group>(api, groupPath(name))) ?? {};
      await write(api, `identity/membership/${id}/${to.id}`, { ttl: ttlSeconds });
    };
    this.#memberships.push({ text, run });
  }

  async #endCredentials({ name, login }: StoredShare): Promise<void> {
    const { api } = this.#state;
    const holders = await this.#state.holdersOf(name);
    const role = login?.role;
    // A role that no longer has the policy is another application's.
    if (role !== undefined && holders.some(({ kind, id }) => kind === "role" && id === role)) {
      this.#removals.push({ text: `Delete the role ${role}`, run: () => remove(api, role) });
    }
    const tokens = holders.filter(({ kind }) => kind === "token");
    const run = async (): Promise<void> => {
      for (const { id } of tokens) await write(api, "auth/token/revoke-accessor", { accessor: id });
    };
    if (tokens.length > 0) this.#removals.push({ text: `Revoke the tokens with the policy ${name}`, run });
  }
}

export async function endOf({ directory }: State, { name, to, stored }: StoredShare): Promise<End> {
  const group = to.kind === "application" ? undefined : await directory.groupNamed(name);
  const at = group?.temporary_members?.[to.id];
  const isMember = group?.policies.includes(name) && (at !== undefined || group[memberField(to)]?.includes(to.id));
  if (to.kind !== "application" && !isMember) return "over";
  const [first] = [at, stored.expiration].filter((time) => time !== undefined).sort();
  return first === undefined ? "never" : { at: first };
}

export function deletionText({ name }: NamedShare): string {
  return `Delete the policy ${name}`;
}

function isUnchanged(group: Group, { name, to }: NamedShare): boolean {
  const { member_entity_ids: people, member_group_ids: groups, temporary_members: timed } = group;
  const members = [...(people ?? []), ...(groups ?? []), ...Object.keys(timed ?? {})];
  return members.every((id) => id === to.id) && group.policies.every((policy) => policy === name);
}

function memberField({ kind }: Recipient): "member_entity_ids" | "member_group_ids" {
  return kind === "person" ? "member_entity_ids" : "member_group_ids";
}
