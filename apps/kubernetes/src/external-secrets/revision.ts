/**
 * Decides the next content of a Secret. Its data changes only if a source has changed, its owner has asked, or it was
 * edited. So a value that was generated, or that a template drew at random, stays even if only the Secret still has it.
 */
import { isDeepStrictEqual } from "node:util";
import { orUndefined } from "@strongroom/runtime";
import { toJson, type World } from "@strongroom/template";
import { SetupError } from "../cluster/errors.ts";
import { later } from "../cluster/later.ts";
import type { TextMap } from "../cluster/objects.ts";
import { collect } from "./collect.ts";
import type { Fetched } from "./fetch.ts";
import { newBudget } from "./limits.ts";
import { FORCE_ANNOTATION, OWN_PREFIX, type Plan } from "./plan.ts";
import type { Previous, Written } from "./previous.ts";
import { type Digests, digestsOf, hashOf, sorted } from "./receipt.ts";
import type { Custom, TemplateSpec } from "./specs.ts";
import { applyTemplate, type Content, type Piece, type Renderer } from "./template.ts";
import type { Values } from "./values.ts";

export interface RevisionParts {
  readonly state: Digests;
  readonly renderer: Renderer;
  readonly world: World;
}

export interface Situation {
  readonly owner: Custom;
  readonly plan: Plan;
  readonly previous: Previous | undefined;
  /** The hash of the generators' requests. */
  readonly request: string;
  /** True while the generated values in the Secret must stay. */
  readonly holdsGenerated: boolean;
  /** True if the refresh policy lets only credentials change. */
  readonly isSettled: boolean;
}

export interface Inputs {
  readonly fetched: ReadonlyMap<string, Fetched>;
  readonly values: Values;
  readonly pieces: readonly Piece[];
}

const LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";

export class Revision {
  readonly #parts: RevisionParts;
  readonly #situation: Situation;
  readonly #inputs: Inputs;
  readonly #template: TemplateSpec | undefined;
  /** The generated values that do not expire, and those that do. */
  readonly #fixed: Values;
  readonly #expiring: Values;

  constructor(parts: RevisionParts, situation: Situation, inputs: Inputs) {
    this.#parts = parts;
    this.#situation = situation;
    this.#inputs = inputs;
    this.#template = situation.plan.target.template;
    this.#fixed = this.#valuesOf(({ isFixed }) => isFixed);
    this.#expiring = this.#valuesOf(({ expires }) => expires);
  }

  /** The receipt's `restart` is that of the previous one. Throws `SetupError`. */
  async next(): Promise<Written> {
    const { state, world } = this.#parts;
    const { owner, plan, previous, request, holdsGenerated, isSettled } = this.#situation;
    const { fetched, values, pieces } = this.#inputs;
    const old = previous?.receipt;
    const { labels, annotations } = copiedMetadata(owner);
    const inputs = await state.digest([sorted(values), this.#template ?? [labels, annotations].map(sorted), pieces]);
    const dataPieces = pieces.filter(({ part }) => part === "data");
    const sources = await state.digest([sorted(this.#stable()), this.#template?.mergePolicy, dataPieces]);
    const generated = this.#fixed.size === 0 ? "" : await state.digest(sorted(this.#fixed));
    const credentials = await credentialsDigest(state, fetched);

    // A receipt of the first format has only `inputs` to go by.
    const hasOldInputs = old?.key === "" && old.inputs === inputs;
    const isKnown = generated === "" || old?.generated === generated || hasOldInputs;
    const inheritsCredentials = credentials !== "" && old?.credentials === "" && holdsGenerated;
    const keepsCredentials = old?.credentials === credentials || inheritsCredentials;
    const held = isSettled ? [...this.#stable().keys()] : [];
    if (holdsGenerated && !isKnown) held.push(...this.#fixed.keys());
    const { recovered, lost } = this.#recover(held);
    const unknown = [...lost, ...(inheritsCredentials ? this.#expiring.keys() : [])];

    let kept: Values | undefined;
    if (previous !== undefined && previous.state !== "edited" && keepsCredentials && (isKnown || holdsGenerated)) {
      const { receipt, content } = previous;
      if (receipt.sources === sources || hasOldInputs) kept = content.data;
      else if (receipt.sources === "") {
        kept = this.#explained(previous, { inputs, values: recovered, unknown });
      }
    }

    let content: Content;
    if (kept !== undefined && previous?.isUntouched === true && old?.inputs === inputs) content = previous.content;
    else if (kept !== undefined && unknown.length > 0) content = { ...keptContent(this.#situation), data: kept };
    else {
      const rendered = this.#render(inputs, recovered);
      const isAtRisk = kept === undefined && keepsCredentials && lost.length > 0;
      if (isAtRisk && !isDeepStrictEqual(rendered.data, this.#renderOtherwise(recovered, lost, world))) {
        throw new SetupError(
          `the template needs a generated value that only the Secret still has: change the annotation ${FORCE_ANNOTATION} to replace that value`,
        );
      }
      content = { ...rendered, data: kept ?? rendered.data };
    }

    const isSameGeneration = old !== undefined && (isKnown || holdsGenerated);
    const receipt = {
      ...(await digestsOf(state, content)),
      inputs,
      sources,
      credentials: kept !== undefined && inheritsCredentials ? "" : credentials,
      restart: old?.restart ?? "",
      generated: isSameGeneration && !isKnown ? old.generated : generated,
      spec: specHash(owner, plan),
      request,
      generatedAt: isSameGeneration ? old.generatedAt : `${world.clock.wallMs()}`,
      sourcesAt: this.#template === undefined ? "" : `${this.#newestSourceMs()}`,
    };
    return { content, receipt };
  }

  /**
   * Returns the Secret's data if the present values explain it, for a Secret whose sources no receipt records. A key that
   * differs at each rendering cannot be compared, and is presumed current unless a source that it may hide is newer.
   */
  #explained(
    { present, receipt }: Previous,
    { inputs, values, unknown }: { inputs: string; values: Values; unknown: readonly string[] },
  ): Values | undefined {
    const { owner, plan } = this.#situation;
    const { data } = this.#render(inputs, values);
    const kept = new Map([...present].filter(([key]) => data.has(key)));
    if (kept.size < data.size) return undefined;
    const differing = [...data.keys()].filter((key) => data.get(key) !== kept.get(key));
    if (differing.length === 0) return kept;

    const other = this.#renderOtherwise(values, unknown, later(this.#parts.world));
    if (differing.some((key) => other?.get(key) === data.get(key))) return undefined;
    if (receipt.spec !== "" && receipt.spec !== specHash(owner, plan)) return undefined;
    const confirmed = [...data].flatMap(([key, text]) => (differing.includes(key) ? [] : [text]));
    const hidesSource = [...this.#stable().values()].some((value) => !confirmed.some((text) => text.includes(value)));
    return hidesSource && this.#newestSourceMs() > Number(receipt.sourcesAt) ? undefined : kept;
  }

  /** Takes the values with these keys from the Secret. Those that it does not hold unchanged are `lost`. */
  #recover(keys: readonly string[]): { recovered: Values; lost: string[] } {
    const recovered = new Map(this.#inputs.values);
    const lost = keys.filter((key) => {
      const place = this.#placeOf(key);
      const value = place === undefined ? undefined : this.#situation.previous?.present.get(place);
      if (value !== undefined) recovered.set(key, value);
      return value === undefined;
    });
    return { recovered, lost };
  }

  /** Returns the key of the Secret that gets a value as it is. */
  #placeOf(key: string): string | undefined {
    const pieces = this.#inputs.pieces.filter(({ part }) => part === "data");
    const copy = pieces.find(({ text, decoding = "None" }) => {
      const [, name] = /^\{\{-? ?\.(\w{1,253}) ?(?:\| ?toString ?)?-?\}\}$/.exec(text) ?? [];
      return name === key && decoding === "None";
    });
    if (copy?.key !== undefined) return copy.key;
    const passes = pieces.length === 0 || this.#template?.mergePolicy === "Merge";
    return passes && pieces.every((piece) => piece.key !== undefined && piece.key !== key) ? key : undefined;
  }

  #render(inputs: string, values: Values): Content {
    const { renderer, world } = this.#parts;
    const template = this.#template;
    if (template === undefined) return { data: values, ...copiedMetadata(this.#situation.owner) };
    return renderer.render(inputs, { template, pieces: this.#inputs.pieces }, values, world);
  }

  /** Renders the data with other values for `keys`. Returns undefined if a template refuses those. */
  #renderOtherwise(values: Values, keys: readonly string[], world: World): Values | undefined {
    const other = new Map([...values].map(([key, value]) => [key, keys.includes(key) ? `~${value}~` : value]));
    const template = this.#template;
    return orUndefined(() =>
      template ? applyTemplate({ template, pieces: this.#inputs.pieces }, other, world).data : other,
    );
  }

  #stable(): Values {
    return new Map([...this.#inputs.values].filter(([key]) => !this.#fixed.has(key) && !this.#expiring.has(key)));
  }

  /** Returns the values of some entries, without those that a later entry overwrites. */
  #valuesOf(isWanted: (fetched: Fetched) => boolean | undefined): Values {
    const { plan } = this.#situation;
    const { fetched, values } = this.#inputs;
    const entries = plan.entries.filter(({ field }) => isWanted(fetched.get(field) ?? { members: undefined }));
    if (entries.length === 0) return new Map();
    const own = collect({ ...plan, entries }, fetched, this.#parts.world);
    return new Map([...own].filter(([key, value]) => values.get(key) === value));
  }

  #newestSourceMs(): number {
    return Math.max(0, ...[...this.#inputs.fetched.values()].map(({ createdAtMs = 0 }) => createdAtMs));
  }
}

/** Returns the previous content, with those labels and annotations repaired that need no value. */
export function keptContent({ owner, plan, previous }: Situation): Content {
  const { data = new Map(), labels = [], annotations = [] } = previous?.content ?? {};
  const { template } = plan.target;
  if (template === undefined) return { data, ...copiedMetadata(owner) };
  const plain = (map: TextMap = {}) => Object.entries(map).filter(([, text]) => !text.includes("{{"));
  return {
    data,
    labels: new Map([...labels, ...plain(template.metadata?.labels)]),
    annotations: new Map([...annotations, ...plain(template.metadata?.annotations)]),
  };
}

/** Returns "" if no value expires. */
export async function credentialsDigest(state: Digests, fetched: Inputs["fetched"]): Promise<string> {
  const values = [...fetched.values()].filter(({ expires }) => expires === true).map(({ members }) => new Map(members));
  return values.length === 0 ? "" : state.digest(toJson(values, newBudget()));
}

/** Changes with what the owner asks of the data. The choice of a store is not part of that. */
export function specHash({ metadata }: Custom, { entries, target: { template } }: Plan): string {
  const asked = entries.map((entry) => ({ ...entry, source: undefined }));
  return hashOf([asked, template?.data, template?.templateFrom, metadata.annotations?.[FORCE_ANNOTATION]]);
}

/** Returns the labels and annotations that a Secret without a template gets from its ExternalSecret. */
function copiedMetadata({ metadata }: Custom): Pick<Content, "labels" | "annotations"> {
  const copy = (map: TextMap = {}): Values =>
    new Map(Object.entries(map).filter(([key]) => key !== LAST_APPLIED && !key.startsWith(OWN_PREFIX)));
  return { labels: copy(metadata.labels), annotations: copy(metadata.annotations) };
}
