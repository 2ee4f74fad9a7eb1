/** Renders one template for `strongroom render`. */
import type { Delivery, Reader } from "@strongroom/delivery";
import { asError } from "@strongroom/runtime";
import { nodeClock, nodeEntropy } from "@strongroom/runtime/node";
import type { OutputFile } from "./host/output-file.ts";
import type { TemplateSettings } from "./templates/types.ts";

export interface RenderedOnce {
  readonly bytes: Uint8Array;
  /** The files of `writeToFile`. They have not been written. */
  readonly files: readonly OutputFile[];
}

interface RenderOnceParts {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Words the failure of a request. `path` is undefined if the template has computed it, since it may then hold a secret. */
  readonly explain: (error: Error, path: string | undefined) => Promise<Error>;
}

/** Throws `TemplateError`, and the results of `explain`. The subscription stays, and with it the leases. */
export async function renderOnce(
  delivery: Delivery,
  { source, ...settings }: Omit<TemplateSettings, "source"> & { readonly source: Uint8Array },
  { env, explain }: RenderOnceParts,
): Promise<RenderedOnce> {
  const { textOf } = await import("@strongroom/template");
  const { compileTemplate, renderTemplate } = await import("./templates/index.ts");
  const template = compileTemplate({ ...settings, source: textOf(source) });
  const failure =
    (path: string) =>
    async (error: unknown): Promise<never> => {
      throw await explain(asError(error), template.settings.source.includes(path) ? path : undefined);
    };
  const explaining = (reader: Reader): Reader => ({
    list: (path) => reader.list(path).catch(failure(path)),
    secret: (path, ...rest) => reader.secret(path, ...rest).catch(failure(path)),
    certificate: (path, ...rest) => reader.certificate(path, ...rest).catch(failure(path)),
  });
  return new Promise((deliver, failed) => {
    delivery.subscribe<RenderedOnce>({
      render: (reader) =>
        renderTemplate(template, { reader: explaining(reader), env, clock: nodeClock, entropy: nodeEntropy }),
      deliver,
      failed,
    });
  });
}
