/** `identity/mfa/method`: the endpoints that all types of second factors have. */

import { namespaceOf, randomUuid } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { MFA_PROVIDERS, type MfaMethod } from "@strongroom/core/identity";
import type { JsonMembers } from "@strongroom/core/request";
import {
  type FieldSchemas,
  type Fields,
  type LogicalError,
  type LogicalResponse,
  nameTaken,
  refused,
} from "@strongroom/logical";
import { IMPORTED_ID, importedId } from "@strongroom/logical/bridge";
import { ownMember } from "@strongroom/runtime";
import { chosenId } from "../common/chosen-id.ts";
import { namedTrash } from "../common/named-trash.ts";

type Services = Pick<CoreServices, "identities">;

/** What differs between the types. */
interface MethodType<S extends FieldSchemas, M extends MfaMethod> {
  readonly type: M["type"];
  readonly title: string;
  readonly fields: S;
  /** The fields that a new method needs. */
  readonly required: readonly string[];
  /** `before` with the request's settings. Throws `LogicalError`. */
  changed(names: Pick<MfaMethod, "id" | "name">, before: M | undefined, fields: Fields<S>, context: SystemContext): M;
}

export const METHOD_ID = { type: "string", description: "The method's id.", default: "" } as const;

const METHOD_NAME = { type: "string", description: "A name that clients can use instead of the id." } as const;
const EFFECT = { class: "access", sharesRows: "one row has all methods and enforcements" } as const;

/** The list and the reads that span all types. */
export function mfaMethodPaths(services: Services): readonly SystemPath[] {
  return [
    defineSystemPath({
      pattern: "mfa/method",
      access: "policy",
      operations: {
        list: { summary: "List all MFA methods.", handler: (context) => listed(context, methodsOf(services, context)) },
      },
      synopsis: "List all MFA methods.",
      description: "A method is identified by its ID. Its secrets are not shown.",
    }),
    defineSystemPath({
      pattern: "mfa/method/:method_id",
      access: "policy",
      fields: { method_id: METHOD_ID },
      operations: {
        read: {
          summary: "Show an MFA method.",
          handler: (context, fields) => shown(context, methodsOf(services, context), fields.get("method_id")),
        },
      },
      synopsis: "An MFA method of any type.",
      description: "A method is identified by its ID. Its secrets are not shown.",
    }),
  ];
}

/** The endpoints of one type. They do not reach the methods of another type, which policies may protect differently. */
export function methodTypePaths<S extends FieldSchemas, M extends MfaMethod>(
  services: Pick<CoreServices, "dependencies" | "identities">,
  kind: MethodType<S, M>,
): readonly SystemPath[] {
  const { type, title } = kind;
  const settings = { ...(kind.fields as FieldSchemas), method_name: METHOD_NAME };
  const form = { required: kind.required, common: ["method_name"] };
  const write = async (context: SystemContext, fields: Fields<typeof settings>, id: string, before?: M): Promise<M> => {
    const names = { id, name: fields.get("method_name") ?? before?.name ?? "" };
    const method = kind.changed(names, before, fields as unknown as Fields<S>, context);
    save(services, context, method);
    return method;
  };
  const trash = namedTrash({
    noun: `${title} method`,
    path: (id) => `mfa/method/${type}/${id}`,
    createdAt: `mfa/method/${type}`,
    find: (tx, id) => ownMember(services.identities.mfa.settings(tx).methods, id),
    put(context, _id, method) {
      if (method.name !== "" && methodsOf(services, context).some(({ name }) => name === method.name))
        throw nameTaken();
      save(services, context, method);
    },
  });
  return [
    defineSystemPath({
      pattern: `mfa/method/${type}`,
      access: "policy",
      effect: { ...EFFECT, sameAs: `mfa/method/${type}/:method_id` },
      fields: { ...settings, imported_id: IMPORTED_ID },
      form,
      operations: {
        list: {
          summary: `List all ${title} methods.`,
          handler: (context) => listed(context, methodsOf(services, context, type)),
        },
        update: {
          summary: `Create a method for ${title}.`,
          handler: async (context, fields) => {
            const isTaken = (id: string): boolean => methodsOf(services, context).some((method) => method.id === id);
            const id = importedId(chosenId(context, fields.get("imported_id")), isTaken) ?? randomUuid(context.entropy);
            return { kind: "data", data: { method_id: (await write(context, fields, id)).id } };
          },
        },
      },
      synopsis: `${title} as a second factor.`,
      description: "The response contains the id of the new method.",
    }),
    defineSystemPath({
      pattern: `mfa/method/${type}/:method_id`,
      access: "policy",
      object: { noun: `${title} method`, list: `mfa/method/${type}`, dropsSecrets: true },
      trash,
      effect: EFFECT,
      fields: { ...settings, method_id: METHOD_ID },
      form,
      operations: {
        read: {
          summary: "Show the method.",
          handler: (context, fields) => shown(context, methodsOf(services, context, type), fields.get("method_id")),
        },
        update: {
          summary: "Change the method; omitted settings are kept.",
          handler: async (context, fields) => {
            const id = fields.get("method_id");
            const before = methodsOf(services, context, type).find((each) => each.id === id);
            if (before === undefined) throw unknownMethod(id);
            await write(context, fields, id, before as M);
            return { kind: "empty" };
          },
        },
        delete: {
          summary: "Delete the method.",
          handler: (context, fields) => {
            const { transaction } = context;
            const { mfa } = services.identities;
            const id = fields.get("method_id");
            const { methods, enforcements } = mfa.settings(transaction);
            const user = Object.entries(enforcements).find(([, { methodIds }]) => methodIds.includes(id));
            if (user !== undefined)
              throw refused(`methodID is still used by the enforcement ${JSON.stringify(user[0])}`);
            const { [id]: method, ...others } = methods;
            if (method?.type !== type) return { kind: "empty" };
            trash.keep(context, id);
            mfa.save(transaction, { methods: others, enforcements });
            return { kind: "empty" };
          },
        },
      },
      synopsis: `Read, change and delete a method for ${title}.`,
      description: "A method that an enforcement names cannot be deleted.",
    }),
  ];
}

export function unknownMethod(id: string): LogicalError {
  return refused(`configuration for method ID ${JSON.stringify(id)} does not exist`);
}

function methodsOf(
  { identities }: Services,
  { transaction }: SystemContext,
  type?: MfaMethod["type"],
): readonly MfaMethod[] {
  return Object.values(identities.mfa.settings(transaction).methods).filter(
    (method) => type === undefined || method.type === type,
  );
}

function save({ identities: { mfa } }: Services, { transaction }: SystemContext, method: MfaMethod): void {
  const { methods, enforcements } = mfa.settings(transaction);
  if (method.name !== "" && Object.values(methods).some(({ id, name }) => id !== method.id && name === method.name)) {
    throw refused("another method has this method_name");
  }
  mfa.save(transaction, { methods: { ...methods, [method.id]: method }, enforcements });
}

function shown(context: SystemContext, methods: readonly MfaMethod[], id: string): LogicalResponse {
  const method = methods.find((each) => each.id === id);
  return method === undefined ? { kind: "not-found" } : { kind: "data", data: methodBody(context, method) };
}

function listed(context: SystemContext, methods: readonly MfaMethod[]): LogicalResponse {
  if (methods.length === 0) return { kind: "not-found" };
  const info = new Map(methods.map((method) => [method.id, methodBody(context, method)]));
  return { kind: "data", data: { key_info: info, keys: [...info.keys()].sort() } };
}

function methodBody({ transaction }: SystemContext, method: MfaMethod): JsonMembers {
  const namespace = namespaceOf(transaction);
  const common = {
    id: method.id,
    name: method.name,
    namespace_id: namespace.id,
    namespace_path: namespace.path,
    type: method.type,
  };
  if (method.type !== "totp")
    return {
      ...common,
      ...MFA_PROVIDERS[method.type].shown(method.settings),
      mount_accessor: "",
      username_format: method.usernameFormat,
    };
  return {
    ...common,
    algorithm: method.algorithm,
    digits: method.digits,
    issuer: method.issuer,
    key_size: method.keyBytes,
    max_validation_attempts: method.maxAttempts,
    period: method.periodSeconds,
    qr_size: method.qrPixels,
    skew: method.skew,
  };
}
