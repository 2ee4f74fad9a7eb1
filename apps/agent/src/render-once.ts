/** Renders one template for `strongroom render`. */
import type { Delivery } from "@strongroom/delivery";
import { nodeClock, nodeEntropy } from "@strongroom/runtime/node";
import type { OutputFile } from "./host/output-file.ts";
import type { TemplateSettings } from "./templates/types.ts";

export interface RenderedOnce {
  readonly bytes: Uint8Array;
  /** The files of `writeToFile`. They have not been written. */
  readonly files: readonly OutputFile[];
}

/** Throws `TemplateError`, and the errors of the delivery's reader. The subscription stays, and with it the leases. */
export async function renderOnce(
  delivery: Delivery,
  { source, ...settings }: Omit<TemplateSettings, "source"> & { readonly source: Uint8Array },
  env: Readonly<Record<string, string | undefined>>,
): Promise<RenderedOnce> {
  const { textOf } = await import("@strongroom/template");
  const { compileTemplate, renderTemplate } = await import("./templates/index.ts");
  const template = compileTemplate({ ...settings, source: textOf(source) });
  return new Promise((deliver, failed) => {
    delivery.subscribe<RenderedOnce>({
      render: (reader) => renderTemplate(template, { reader, env, clock: nodeClock, entropy: nodeEntropy }),
      deliver,
      failed,
    });
  });
}
