/** Renders a template with all functions, a fixed time and seeded entropy. */
import { SeededRandom } from "@strongroom/runtime/testing";
import { CONSUL_FUNCTIONS } from "../consul/index.ts";
import { parseJson } from "../format/json.ts";
import { type RenderOptions, renderAsync } from "../language/interpreter.ts";
import { parseTemplate } from "../language/parser.ts";

export async function render(
  source: string,
  json = "null",
  options: Omit<RenderOptions<unknown>, "context"> = {},
): Promise<string> {
  const clock = { wallMs: () => Date.UTC(2030, 1, 3, 16, 5, 6, 70), monotonicMs: () => 0 };
  const template = parseTemplate(source, { functions: CONSUL_FUNCTIONS });
  return renderAsync(template, parseJson(json), { ...options, context: { clock, entropy: new SeededRandom(1) } });
}
