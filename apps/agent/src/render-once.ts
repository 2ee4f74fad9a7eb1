/** Renders one template for `strongroom render`. */
import type { Delivery, Reader } from "@strongroom/delivery";
import { asError, asUtf8 } from "@strongroom/runtime";
import { nodeClock, nodeEntropy } from "@strongroom/runtime/node";
import type { Rendered, TemplateSettings } from "./templates/types.ts";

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
): Promise<Rendered> {
  const { textOf } = await import("@strongroom/template");
  const { compileTemplate, renderTemplate } = await import("./templates/index.ts");
  const template = compileTemplate({ ...settings, source: textOf(asUtf8(source)) });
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
    delivery.subscribe<Rendered>({
      render: (reader) =>
        renderTemplate(template, { reader: explaining(reader), env, clock: nodeClock, entropy: nodeEntropy }),
      deliver,
      failed,
    });
  });
}
