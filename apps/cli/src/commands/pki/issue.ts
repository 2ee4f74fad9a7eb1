/** `pki issue` and `pki reissue`: the requests that create an intermediate CA, as one command. */
import { type Command, defineCommand } from "../../command.ts";
import { LocalError } from "../../errors.ts";
import { apiPath } from "../../http/api-path.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import type { Context } from "../../input/context.ts";
import { dataArguments } from "../../input/data-arguments.ts";
import type { FlagValues } from "../../input/flags.ts";
import { FIELD_FLAG, FORMAT_FLAG, formatFrom } from "../../output/format.ts";
import { printSecret } from "../../output/secret-output.ts";
import { fieldsLike } from "../../pki/certificate.ts";
import { readIssuer } from "../../pki/issuers.ts";

const FLAGS = {
  ...CONNECTION_FLAGS,
  ...FORMAT_FLAG,
  ...FIELD_FLAG,
  type: {
    kind: "string",
    value: "TYPE",
    values: ["internal", "existing"],
    default: "internal",
    help: "Generate a key, or use an existing one.",
  },
  issuer_name: { kind: "string", value: "NAME", help: "Name of the new issuer." },
} as const;

export const pkiIssue: Command = defineCommand({
  usage: "[options] PARENT MOUNT [K=V…]",
  description: `Creates an intermediate CA in a mount: generates its CSR, has the parent sign it, and imports it with its chain.
The pairs are parameters of intermediate/generate and sign-intermediate.

  strongroom pki issue root/issuer/default pki common_name="Example CA"`,
  flags: FLAGS,
  positional: { min: 3, max: 1024 },
  run: (context, { flags, positional }) => createIntermediate(context, flags, positional, {}),
});

export const pkiReissue: Command = defineCommand({
  usage: "[options] PARENT TEMPLATE MOUNT [K=V…]",
  description: `Creates an intermediate CA with the names, constraints, key type and lifetime of an existing issuer. The pairs
override these. With -type=existing it keeps the template's key.

  strongroom pki reissue root/issuer/default pki/issuer/default pki`,
  flags: FLAGS,
  positional: { min: 3, max: 1024 },
  async run(context, { flags, positional: [parent = "", template = "", ...rest] }) {
    const { certificate, keyId } = await readIssuer(new ServerApi(connectionFrom(context, flags)), apiPath(template));
    return createIntermediate(context, flags, [parent, ...rest], {
      ...(await fieldsLike(certificate)),
      key_ref: keyId,
    });
  },
});

async function createIntermediate(
  context: Context,
  flags: FlagValues<typeof FLAGS>,
  [parentPath = "", mountPath = "", ...pairs]: readonly string[],
  defaults: object,
): Promise<number> {
  const { type = "internal", issuer_name } = flags;
  if (type !== "internal" && type !== "existing") throw new LocalError("-type takes internal or existing.");
  const format = formatFrom(context, flags.format);
  const given = JSON.parse(pairs.length === 0 ? "{}" : await dataArguments(context, pairs)) as object;
  const fields = { ...defaults, ...("not_after" in given && { ttl: undefined }), ...given, format: "pem" };
  const api = new ServerApi({ ...connectionFrom(context, flags), wrapTtl: undefined });
  const mount = apiPath(mountPath);
  const write = async (path: string, body: object): Promise<Readonly<Record<string, unknown>>> => {
    const { json } = await api.call({ method: "PUT", path, body: JSON.stringify(body) });
    // Both endpoints receive all parameters, and each ignores those of the other.
    for (const warning of json?.warnings ?? [])
      if (!warning.startsWith("Endpoint ignored")) context.terminal.error(`WARNING! ${warning}\n`);
    return json?.data ?? {};
  };

  const parent = await readIssuer(api, apiPath(parentPath));
  const { csr, key_id } = await write(`${mount}/intermediate/generate/${type}`, fields);
  const { certificate } = await write(`${parent.path}/sign-intermediate`, { ...fields, csr }).catch(
    (error: unknown) => {
      if (type === "internal")
        context.terminal.error(`The new key ${mount}/key/${String(key_id)} is unused and can be deleted.\n`);
      throw error;
    },
  );
  const { imported_issuers } = await write(`${mount}/issuers/import/cert`, {
    pem_bundle: [certificate, ...parent.chain].join("\n"),
  });
  const path = `${mount}/issuer/${(imported_issuers as string[])[0]}`;
  if (issuer_name !== undefined) await write(path, { issuer_name });
  return printSecret(context, format, await api.get(path), flags.field);
}
