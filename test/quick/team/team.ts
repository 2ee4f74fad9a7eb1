/** One sequence: the server, the ledger, the open requests, and the story that a failure prints. */

import type { Operation } from "@strongroom/logical";
import { wrapOf } from "@strongroom/system/testing";
import { Violation } from "../model/violation.ts";
import { type Ledger, type Person, renamed, type Secret, shown } from "./ledger.ts";
import type { Server } from "./server.ts";

export type Outcome = "done" | "held" | "refused" | "skipped";

/** A change of secrets, which a gate may hold. */
export interface Change {
  readonly who: Person;
  /** The secrets or folders that it is about. Those of an open request follow a move. */
  readonly names: readonly string[];
  /** Enters it in the ledger. */
  readonly apply: (...names: string[]) => void;
}

export interface Call extends Change {
  readonly text: string;
  readonly operation: Operation;
  readonly path: string;
  readonly body?: object;
}

export interface OpenRequest extends Change {
  readonly id: string;
  readonly number: number;
  names: readonly string[];
  /** The current values of all secrets when it was made. It may replace no others. */
  readonly seen: ReadonlySet<string>;
  hasMoved: boolean;
}

export class Team {
  readonly server: Server;
  readonly ledger: Ledger;
  readonly requests: OpenRequest[] = [];
  readonly story: string[] = [];
  #asked = 0;
  #entered = 0;

  constructor(server: Server) {
    this.server = server;
    this.ledger = server.ledger;
  }

  /** Returns the administrator in place of a person who has left. */
  present(who: Person): Person {
    return this.ledger.leavers.has(who) ? "admin" : who;
  }

  /** Returns one of the secrets that a step can be about. */
  pick(index: number, fits: (secret: Secret) => boolean = () => true): Secret | undefined {
    const secrets = [...this.ledger.secrets.values()].filter(fits);
    return secrets[index % secrets.length];
  }

  tell(text: string): void {
    this.story.push(text);
  }

  /** Adds the result to the last line of the story. */
  conclude<T extends Outcome>(outcome: T, detail = ""): T {
    const reason = detail.replace(/^1 error occurred:\s*\* /, "").replaceAll(/\s+/g, " ");
    if (outcome !== "done") this.story.push(`${this.story.pop()}  [${outcome}${reason && `: ${reason.trim()}`}]`);
    return outcome;
  }

  async attempt(call: Call): Promise<Outcome> {
    const { who, text, operation, path, body } = call;
    this.tell(`${who}: ${text}`);
    const contentType = operation === "patch" ? { contentType: "application/merge-patch+json" } : {};
    const first = await this.server.send(who, operation, path, { body, ...contentType });
    const isForced = who === "admin" && first.text.includes(" is protected, ");
    if (isForced) this.story.push(`${this.story.pop()}  [protected, and passed in an emergency]`);
    const reason = `emergency ${this.story.length}`;
    const forced = { body, ...contentType, headers: { "strongroom-emergency": [reason] } };
    const { result, text: error } = isForced ? await this.server.send(who, operation, path, forced) : first;
    if (result === undefined) return this.conclude("refused", error);
    if (result.kind === "data" && result.wrap !== undefined) return this.hold(call, wrapOf(result).accessor);
    if (result.kind === "not-found" || (result.kind === "data" && result.status === 404))
      return this.conclude("refused", "not found");
    if (!isForced) return this.enter(call);
    await this.requireTold(reason);
    call.apply(...call.names);
    return "done";
  }

  /** Throws `Violation` unless the approver hears of an emergency. */
  async requireTold(reason: string): Promise<void> {
    const { data } = await this.server.send("cat", "read", "sys/approvals");
    const told = (data["emergencies"] ?? []) as readonly { readonly reason: string }[];
    if (!told.some((each) => each.reason === reason)) throw new Violation("the approver is not told of an emergency");
  }

  hold(change: Change, id: string): Outcome {
    const seen = new Set([...this.ledger.secrets.values()].flatMap(({ data = {} }) => Object.values(data)));
    this.requests.push({ ...change, id, number: ++this.#asked, seen, hasMoved: false });
    return this.conclude("held", `request ${this.#asked}`);
  }

  /** Enters a change that no approver has seen. Only a direct writer passes a protection, and never ends one. */
  enter({ who, names, apply }: Change): Outcome {
    const before = this.#protectedState(who);
    this.#apply({ who, names, apply }, false);
    if (!isKept(before, this.#protectedState(who)))
      throw new Violation(`${who} has changed a protected folder without an approval`);
    return "done";
  }

  /** Enters a request that has run. It must not replace a value that was written after it was made. */
  enterApproved(request: OpenRequest): void {
    const before = [...this.ledger.secrets.values()].map((secret) => ({ secret, data: secret.data ?? {} }));
    this.#apply(request, true);
    for (const { secret, data } of before) {
      const now = this.ledger.secrets.get(secret.name) === secret ? secret.data : undefined;
      for (const [key, value] of Object.entries(data)) {
        if (now?.[key] === value || request.seen.has(value) || secret.follows.has(key)) continue;
        throw new Violation(
          `request ${request.number} has undone the later write of ${key}=${value} in ${secret.name}`,
        );
      }
    }
  }

  move(from: string, to: string): void {
    this.ledger.move(from, to);
    for (const request of this.requests) {
      const names = request.names.map((name) => renamed(name, from, to));
      request.hasMoved ||= names.join() !== request.names.join();
      request.names = names;
    }
  }

  /** Notes which versions a change has written, and which protected secrets it has changed. */
  #apply({ who, names, apply }: Change, isApproved: boolean): void {
    const { ledger } = this;
    const stateOf = (secret: Secret): string =>
      [
        ledger.secrets.get(secret.name) === secret,
        ...[...secret.versions].map(([number, { state }]) => number + state),
      ].join();
    const all = (): readonly Secret[] => [...ledger.secrets.values(), ...ledger.trash];
    const before = new Map(all().map((secret) => [secret, { state: stateOf(secret), current: secret.current }]));
    apply(...names);
    const change = ++this.#entered;
    for (const secret of all()) {
      const { state, current } = before.get(secret) ?? {};
      const version = secret.versions.get(secret.current);
      // The versions of a copy have that member already.
      if (version !== undefined && secret.current !== current && !("change" in version)) version.change = change;
      if (state !== stateOf(secret) && ledger.isProtected(secret.name))
        secret.protectedChanges.push({ who, isApproved });
    }
  }

  /** Returns the secrets of each protected folder that holds `who`, and whether it has a direct writer. */
  #protectedState(who: Person): ReadonlyMap<string, string> {
    const { ledger } = this;
    const stateOf = ({ name, versions, rotatedKey }: Secret): string =>
      [name, rotatedKey, ...[...versions].map(([number, { data, state }]) => [number, state, shown(data)])].join();
    const contentOf = (folder: string): string => {
      const secrets = ledger.within(folder).filter(({ name }) => ledger.isProtected(name, who));
      return [ledger.directFolders.has(folder), ...secrets.map(stateOf).toSorted()].join("\n");
    };
    return new Map([...ledger.protectedFolders].map((folder) => [folder, contentOf(folder)]));
  }
}

/** A further protected folder is no change of the others. */
function isKept(before: ReadonlyMap<string, string>, after: ReadonlyMap<string, string>): boolean {
  return [...before].every(([folder, content]) => after.get(folder) === content);
}
