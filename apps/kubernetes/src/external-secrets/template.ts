/** Applies `spec.target.template` to the fetched values. */
import type { Budget } from "@strongroom/runtime";
import { parseTemplate, renderText, StringMap, TemplateError, type Value, type World } from "@strongroom/template";
import { parseYaml } from "@strongroom/template/yaml";
import { orFail, SetupError } from "../cluster/errors.ts";
import { failureAt, newBudget } from "./limits.ts";
import type { References } from "./references.ts";
import type { Decoding, TemplateSpec } from "./specs.ts";
import { FUNCTIONS } from "./template-functions.ts";
import { decode, type Values, valueText } from "./values.ts";

/** The parts of a Secret that an ExternalSecret writes. */
export interface Content {
  readonly data: Values;
  readonly labels: Values;
  readonly annotations: Values;
}

/** One template, with the place of its result. */
export interface Piece {
  readonly field: string;
  readonly text: string;
  readonly part: keyof Content;
  /** Without a key, the result is a map in YAML. */
  readonly key: string | undefined;
  readonly decoding?: Decoding;
  /** Errors must not quote a template that came from a Secret. */
  readonly isSecret?: boolean;
}

const PARTS = ["data", "labels", "annotations"] as const;

/** Returns the part of the Secret that an item of `templateFrom` names. Throws `SetupError`. */
export function partOf(target: string, index: number): keyof Content {
  const part = PARTS.find((one) => one === (target.toLowerCase() || "data"));
  if (part !== undefined) return part;
  throw new SetupError(`spec.target.template.templateFrom[${index}].target must be one of Data, Annotations, Labels`);
}

/** Returns the function that renders a template within the budget. Both throw `TemplateError`. */
export function compile(
  name: string,
  text: string,
  { budget, world }: { readonly budget: Budget; readonly world: World },
): (data: Value) => string {
  budget.spend(1, text.length);
  const template = parseTemplate(text, { name, functions: FUNCTIONS });
  return (data) => renderText(template, data, { context: world, missingKey: "error", budget });
}

/** Reads the templates of `templateFrom`, and returns all in the order in which they apply. */
export async function piecesOf(template: TemplateSpec, references: References): Promise<Piece[]> {
  const pieces: Piece[] = [];
  for (const [i, from] of (template.templateFrom ?? []).entries()) {
    const field = `spec.target.template.templateFrom[${i}]`;
    const common = { field, part: partOf(from.target, i), decoding: from.valuesDecodingStrategy };
    for (const kind of ["ConfigMap", "Secret"] as const) {
      const { name = "", items = [] } = (kind === "Secret" ? from.secret : from.configMap) ?? {};
      for (const { key, templateAs } of items) {
        const text = await references.text(kind, { name, key }).catch((error: unknown) => {
          throw failureAt(field, error);
        });
        pieces.push({ ...common, text, key: templateAs === "Values" ? key : undefined, isSecret: kind === "Secret" });
      }
    }
    if (from.literal !== undefined) pieces.push({ ...common, text: from.literal, key: undefined });
  }
  for (const part of PARTS) {
    const field = `spec.target.template.${part === "data" ? part : `metadata.${part}`}`;
    const texts = part === "data" ? template.data : template.metadata?.[part];
    for (const [key, text] of Object.entries(texts ?? {})) pieces.push({ field, text, part, key });
  }
  return pieces;
}

/** Renders for one ExternalSecret. A failing object is tried again and again, and must not spend its budget each time. */
export class Renderer {
  #failure: { readonly inputs: string; readonly error: unknown } | undefined;

  /** `inputs` is the digest of the templates and values. Throws the last error again if it is unchanged. */
  render(inputs: string, ...work: Parameters<typeof applyTemplate>): Content {
    if (this.#failure?.inputs === inputs) throw this.#failure.error;
    try {
      return applyTemplate(...work);
    } catch (error) {
      this.#failure = { inputs, error };
      throw error;
    }
  }
}

/** Throws `SetupError`. */
export function applyTemplate(
  { template, pieces }: { readonly template: TemplateSpec; readonly pieces: readonly Piece[] },
  values: Values,
  world: World,
): Content {
  const hasOwnKeys = Object.keys(template.data ?? {}).length > 0 || (template.templateFrom ?? []).length > 0;
  const content = {
    data: new Map(template.mergePolicy === "Merge" || !hasOwnKeys ? values : []),
    labels: new Map<string, string>(),
    annotations: new Map<string, string>(),
  };
  const budget = newBudget();
  for (const piece of pieces) {
    orFail(piece.field, () => {
      const text = render(piece, values, { budget, world });
      const results = piece.key === undefined ? pairsOf(text, budget) : [[piece.key, text] as const];
      for (const [key, value] of results) content[piece.part].set(key, decode(value, piece.decoding ?? "None"));
    });
  }
  return content;
}

function render(piece: Piece, values: Values, tools: { readonly budget: Budget; readonly world: World }): string {
  try {
    tools.budget.spend(values.size);
    return compile(piece.key ?? "template", piece.text, tools)(new StringMap(values));
  } catch (error) {
    if (piece.isSecret !== true || !(error instanceof TemplateError)) throw error;
    throw new SetupError(`the template in the Secret fails at line ${error.line}, column ${error.column}`);
  }
}

function pairsOf(yaml: string, budget: Budget): (readonly [string, string])[] {
  const parsed = parseYaml(yaml, budget) ?? new Map<string, Value>();
  if (!(parsed instanceof Map)) throw new SetupError("the result is not a map in YAML");
  return [...parsed].map(([key, value]) => [key, valueText(value, budget)]);
}
