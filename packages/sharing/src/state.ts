/** The policies of a namespace at one moment: the shares among them, the rules of the others, and who holds each. */
import { type PathRule, parseRules } from "@strongroom/policy/rules";
import { type Api, list, read, write } from "./api.ts";
import { Directory } from "./directory.ts";
import { isEdited, NAME_PREFIX, type NamedShare, nameFor, type Share, shareIn } from "./share.ts";

interface PolicyBody {
  readonly policy: string;
  readonly version?: number;
  readonly expiration?: string;
  readonly cas_required?: boolean;
}

export interface StoredShare extends NamedShare {
  readonly stored: PolicyBody;
  readonly isEdited: boolean;
}

export interface ParsedPolicy {
  readonly name: string;
  readonly rules: readonly PathRule[];
  /** The patterns of the rules that have a list filter. */
  readonly filtered: ReadonlySet<string>;
}

/** An entity, a group, a token or a login role, as the reviews of policies list it. */
export interface Holder {
  readonly kind: string;
  readonly namespace: string;
  readonly id: string;
  readonly name: string;
  readonly logins?: readonly string[];
}

const PROBE = 'path "sharing/holders" { capabilities = ["subscribe"] }';

export class State {
  readonly api: Api;
  readonly directory: Directory;
  readonly shares: readonly StoredShare[];
  readonly #policies: ReadonlyMap<string, PolicyBody>;
  readonly #parsed = new Map<string, ParsedPolicy>();
  readonly #holders = new Map<string, Promise<readonly Holder[]>>();

  private constructor(api: Api, policies: ReadonlyMap<string, PolicyBody>, shares: readonly StoredShare[]) {
    this.api = api;
    this.directory = new Directory(api);
    this.shares = shares;
    this.#policies = policies;
  }

  static async read(api: Api): Promise<State> {
    const policies = await list<PolicyBody>(api, "sys/policies/detailed/acl/");
    const shares: StoredShare[] = [];
    for (const [name, stored] of policies) {
      if (!name.startsWith(NAME_PREFIX)) continue;
      const share = shareIn(stored.policy) ?? (await formerShare(api, name));
      if (share !== undefined) shares.push({ ...share, name, stored, isEdited: isEdited(stored.policy) });
    }
    return new State(api, policies, shares);
  }

  /** Returns the policies that people have written or edited. */
  handWritten(): readonly ParsedPolicy[] {
    const generated = new Set(this.shares.filter((share) => !share.isEdited).map(({ name }) => name));
    return [...this.#policies.keys()].filter((name) => !generated.has(name)).map((name) => this.policy(name));
  }

  /** A policy that does not exist has no rules. */
  policy(name: string): ParsedPolicy {
    let parsed = this.#parsed.get(name);
    if (parsed === undefined) {
      const filtered = new Set<string>();
      const rules = parseRules(name, this.#policies.get(name)?.policy ?? "", (_, path) => void filtered.add(path));
      parsed = { name, rules, filtered };
      this.#parsed.set(name, parsed);
    }
    return parsed;
  }

  stored(name: string): StoredShare | undefined {
    return this.shares.find((share) => share.name === name);
  }

  /** Gives a share the name under which it is stored already, or else a free one. */
  named(share: Share): NamedShare {
    const isSame = ({ folder, role, to, of }: Share): boolean =>
      role === share.role && to.id === share.to.id && (of ?? folder) === (share.of ?? share.folder);
    return { ...share, name: this.shares.find(isSame)?.name ?? nameFor(share, (name) => !this.#policies.has(name)) };
  }

  /**
   * Lists all that holds a policy in this namespace. `who-can` omits those that a policy only restricts, so this asks whose
   * access one more rule would change.
   */
  holdersOf(name: string): Promise<readonly Holder[]> {
    const text = this.#policies.get(name)?.policy ?? "";
    const policy = text.trimStart().startsWith("{") ? PROBE : `${text}\n${PROBE}`;
    const holders =
      this.#holders.get(name) ??
      write<{ holders: Holder[] }>(this.api, "sys/policies/diff", { name, policy }).then(({ data }) =>
        (data?.holders ?? []).filter(({ namespace }) => namespace === ""),
      );
    this.#holders.set(name, holders);
    return holders;
  }
}

/** Finds the share of a policy whose whole text was replaced, in its earlier versions. */
async function formerShare(api: Api, name: string): Promise<Share | undefined> {
  const path = policyPath(name);
  const history = await read<{ versions: { version: number }[] }>(api, path, { history: "true" });
  for (const { version } of (history?.versions ?? []).toSorted((a, b) => b.version - a.version)) {
    const share = shareIn((await read<PolicyBody>(api, path, { version: String(version) }))?.policy ?? "");
    if (share !== undefined) return share;
  }
  return undefined;
}

export function policyPath(name: string): string {
  return `sys/policies/acl/${name}`;
}
