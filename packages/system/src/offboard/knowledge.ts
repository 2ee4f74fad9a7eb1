/**
 * A client knows each value that it has read or written (ADR 136). The audit trail has both, until its records expire. The authors
 * of the kept versions do not expire.
 */
import { isNamed } from "@strongroom/audit";
import { inNamespace, isBehindSeal, isOpen, type Namespace } from "@strongroom/core/common";
import { SecretHistory } from "@strongroom/core/history";
import type { Mount } from "@strongroom/core/mounts";
import type { AuthorTest, WalkedStorage } from "@strongroom/logical";
import type { Client } from "../access/client.ts";
import type { Review } from "../access/review.ts";
import type { History } from "./history.ts";
import type { Offboarding } from "./offboarding.ts";
import { pathsWithHistory, type ReadAt } from "./read-places.ts";

interface Question {
  readonly client: Client;
  /** Has the client's requests already. Undefined if the caller may not search the audit trail. */
  readonly history: History | undefined;
  /** An ISO time, or empty. */
  readonly since: string;
  /** The start of the paths whose authors count (default: all). */
  readonly folder?: string;
}

/** About as many as a worker keeps between two walks. */
const EXAMINED_MAX = 400_000;

/** Returns the reads and writes of a client, and adds to the report's gaps. */
export async function knowledgeOf(run: Offboarding, question: Question): Promise<readonly ReadAt[]> {
  const { report, within } = run;
  const { history } = question;
  await history?.addEarlierReads(await run.review((review) => pathsWithHistory(review, within, history.known)));
  if (history === undefined) report.gaps.add("the audit trail: this token needs read and sudo on sys/audit-tail");
  const { writes, isComplete } = await run.review((review) => new Authors(review, within, question).search());
  if (!isComplete) report.gaps.add(`the authors of more than ${EXAMINED_MAX} secrets: only their audit records count`);
  const recorded = (history?.known ?? []).map(({ path, logTimeMs: timeMs, version, isWebhook, written }) => ({
    path,
    timeMs,
    version,
    isWebhook,
    written,
  }));
  return [...recorded, ...writes];
}

/** Finds the kept versions that name a client as their author, also in the trash. */
class Authors {
  readonly #review: Review;
  readonly #within: Namespace;
  readonly #question: Question;
  readonly #writes: ReadAt[] = [];
  #examined = 0;

  constructor(review: Review, within: Namespace, question: Question) {
    this.#review = review;
    this.#within = within;
    this.#question = question;
  }

  async search(): Promise<{ readonly writes: readonly ReadAt[]; readonly isComplete: boolean }> {
    const { services, tx, pacer } = this.#review;
    const { mounts, trashedPlaces } = services;
    for (const namespace of await trashedPlaces.namespaces(tx, this.#within)) {
      if (isBehindSeal(namespace)) continue;
      const history = new SecretHistory(services, tx, namespace);
      const table = mounts.all(tx, "read").of(namespace.id);
      for (const mount of isOpen(namespace) ? [...table.uuids].flatMap((uuid) => table.byUuid.get(uuid) ?? []) : []) {
        await pacer.step();
        const storage = inNamespace(tx, namespace, () => mounts.walked(tx, mount));
        await this.#add({ namespace, history, mount }, storage);
      }
      for await (const place of trashedPlaces.list(tx, [namespace], ({ exposures }) => exposures !== undefined))
        await trashedPlaces.open(tx, place, "entry", ({ storage }) => this.#add({ ...place, history }, storage));
    }
    return { writes: this.#writes, isComplete: this.#examined <= EXAMINED_MAX };
  }

  async #add(
    { namespace, mount, history }: { namespace: Namespace; mount: Mount; history: SecretHistory },
    storage: WalkedStorage,
  ): Promise<void> {
    const { folder = "", since } = this.#question;
    const prefix = namespace.path.slice(this.#within.path.length);
    const start = prefix + mount.entry.path;
    if (!(folder.startsWith(start) || start.startsWith(folder)) || this.#examined > EXAMINED_MAX) return;
    const sinceMs = since === "" ? -Infinity : Date.parse(since);
    const pages = mount.backend.exposures?.authors(storage, folder.slice(start.length), this.#testIn(namespace));
    for await (const { examined, secrets } of pages ?? []) {
      for (const { path, versions } of secrets) {
        await this.#review.pacer.step(versions.length);
        const own = versions.filter(({ timeMs }) => timeMs >= sinceMs);
        const stays = own.length === 0 ? [] : await history.pathsOf(mount.entry.path + path);
        for (const version of own) {
          // The write goes the way of a recorded one, from the path of its time.
          const then = stays.findLast(({ isCopy, untilMs }) => !isCopy && untilMs >= version.timeMs);
          this.#writes.push({ ...version, path: prefix + (then?.path ?? mount.entry.path + path), isWebhook: false });
        }
      }
      this.#examined += examined;
      if (this.#examined > EXAMINED_MAX) return;
    }
  }

  #testIn({ id: namespaceId }: Namespace): AuthorTest {
    const { names } = this.#question.client;
    // Many secrets share an author, and the client may have the names of a whole group.
    const known = new WeakMap<object, boolean>();
    return (author) =>
      known.getOrInsertComputed(author, () => {
        const own = { entityIds: [author.entityId], displayNames: [author.actor] };
        return isNamed(names, { ...own, tokens: [], roles: [], roleName: "", namespaceId });
      });
  }
}
