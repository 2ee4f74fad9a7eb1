/** Writes an object that has passed all checks, compares what the destination has stored, and records the copy. */
import { predictedWriteRefusal } from "../refusals.ts";
import type { Result } from "./copy-result.ts";
import type { Counterparts } from "./counterparts.ts";
import type { HiddenSecrets } from "./hidden-secrets.ts";
import type { ImportRun } from "./import-run.ts";
import { mountPathOf } from "./inventory.ts";
import { type Item, pick, secretsOf } from "./kind.ts";
import { needsOfWrite } from "./object-needs.ts";
import type { Obstacles } from "./obstacles.ts";
import { hasDefaults, type Provenance } from "./provenance.ts";
import { differences } from "./settings.ts";
import { ENTITY_ALIASES } from "./system-kinds.ts";
import type { Wanted } from "./wanted-settings.ts";
import { writeItem } from "./write-item.ts";

export interface PendingWrite extends Wanted {
  readonly item: Item;
  readonly found: Item | undefined;
  /** The copy will have less than the source, and a later run completes it. */
  readonly partial: boolean;
}

interface Parts {
  readonly counterparts: Counterparts;
  readonly provenance: Provenance;
  readonly obstacles: Obstacles;
}

export class ObjectWriter {
  /** The key is the path at the source. */
  readonly writes: Map<string, "changed" | "new"> = new Map();
  readonly #run: ImportRun;
  readonly #parts: Parts;

  constructor(run: ImportRun, parts: Parts) {
    this.#run = run;
    this.#parts = parts;
  }

  /** Without `hidden`, the object keeps the secrets that it has here. Throws `RemoteError`. */
  async write(write: PendingWrite, hidden: HiddenSecrets | undefined): Promise<Result> {
    const { item, body } = write;
    // A secret that no read shows gets a value too, so that its absence is no reason.
    const secrets =
      hidden?.join?.secrets ??
      Object.fromEntries(
        secretsOf(item)
          .filter((name) => item.kind.placeholders?.includes(name))
          .map((name) => [name, "placeholder"]),
      );
    const refusal = this.#run.plans && (await predictedWriteRefusal(item, { ...body, ...secrets }));
    if (refusal && (await this.#run.target.isStrongroom())) return { state: "failed", reason: refusal };
    const { rights } = this.#run;
    // A new mount or namespace brings its defaults, which the run then finds equal.
    const comesByItself = rights?.isExpected(item.path) && item.kind.stage !== "mount" && hasDefaults(item);
    if (!comesByItself) await rights?.require(needsOfWrite(item, write.found));
    await item.kind.trial?.(this.#run.target, body);
    const stored = await this.#send(write, hidden);
    if (stored === undefined) return { state: "failed", reason: "the destination accepted it, but does not show it" };
    return this.#verify(write, stored, hidden);
  }

  /** Returns the object as the destination shows it afterwards. A plan assumes that it takes all settings. */
  async #send({ item, found, body }: PendingWrite, hidden: HiddenSecrets | undefined): Promise<Item | undefined> {
    const [{ kind }, { target, record, plans }, { provenance, obstacles }] = [item, this.#run, this.#parts];
    const isFirst = found === undefined || (item.name === "" && record.get(item.path) === undefined);
    const secrets = secretsOf(item).filter((name) => isFirst && !hidden?.join && kind.placeholders?.includes(name));
    // What is created again has lost all that was in it.
    if (found === undefined && record.get(item.path) && kind.stage === "mount") record.forget(mountPathOf(item));
    const isCopy = found !== undefined && provenance.isAsImported(found, item.path) && hidden?.wereImported === true;
    const isRehearsed = record.isRehearsed(item.path);
    if (found) await (hidden?.join ?? kind).check?.({ ...this.#run, item, body, found, isCopy, isRehearsed });
    if (found !== undefined && kind === ENTITY_ALIASES && !plans)
      await provenance.loginEntities.adopt(target, found, body["canonical_id"]);
    const stored = plans
      ? { ...(found ?? item), body: { ...found?.body, ...body } }
      : await writeItem(this.#run, { item, body, found, isCopy }, { isFirst, secrets, hidden });
    if (found === undefined && (kind.stage === "mount" || kind.stage === "namespace"))
      this.#run.rights?.expect(mountPathOf(item));
    if (!this.writes.has(item.path)) this.writes.set(item.path, found === undefined ? "new" : "changed");
    if (secrets.includes("bindpass")) obstacles.holdMountOf(item, "Enter the directory's bindpass, and import again");
    if (isFirst && kind.connects && !hidden?.join)
      obstacles.holdMountOf(item, "Enter the mount's credentials, and import again");
    return stored;
  }

  /** Deletes a new object again that the destination has stored with other restrictions. */
  async #verify(write: PendingWrite, stored: Item, hidden: HiddenSecrets | undefined): Promise<Result> {
    const [{ item, found, body, lost, partial }, { counterparts, provenance }] = [write, this.#parts];
    const { kind } = item;
    const [isNew, isMount] = [found === undefined, kind.stage === "mount"];
    // Some auth methods store a group's alias in lower case. Only a write shows that, so each import repeats it.
    const { name } = stored.body;
    const isFolded = kind.stage === "alias" && name !== body["name"] && name === String(body["name"]).toLowerCase();
    const changed = differences(stored.body, isFolded ? { ...body, name } : body);
    const isRemovable = isNew && item.name !== "" && kind.byId === undefined && !isMount;
    if (isRemovable && changed.some((name) => !kind.harmless?.includes(name))) {
      await this.#run.target.call({ method: "DELETE", path: stored.path });
      return { state: "withheld", reason: `Strongroom stores its settings ${changed.join(", ")} differently` };
    }
    await hidden?.written(stored);
    counterparts.add(item, stored);
    const created = isNew && (isMount || kind.withId !== undefined);
    provenance.remember(item, stored, { partial: partial || isFolded, created });
    if (isMount && isNew && !this.#run.plans) await provenance.rememberDefaults(item);
    if (changed.length > 0)
      return { state: "different", reason: `Strongroom stores ${changed.join(", ")} differently`, partial };
    if (isFolded) return { state: "equal", lost, note: "Its name is in lower case here, also in templates" };
    return { state: "equal", lost: differences(stored.body, pick(item.body, lost)), partial };
  }
}
