/** The endpoint of a login: a single write that needs no token. */
import { definePath, type FieldSchemas, type OperationDefinition, type PathDefinition } from "@strongroom/logical";

type Login<S extends FieldSchemas> = Omit<PathDefinition<S>, "access" | "operations" | "pattern"> &
  Pick<OperationDefinition<S>, "longestMs" | "preparesOnDemand"> &
  Required<Pick<OperationDefinition<S>, "handler" | "prepare">> & { pattern?: string; summary?: string };

export function loginPath<const S extends FieldSchemas>(login: Login<S>): PathDefinition {
  const { pattern = "login", summary = "Log in.", longestMs, prepare, preparesOnDemand, handler, ...path } = login;
  const update = {
    summary,
    prepare,
    handler,
    ...(longestMs && { longestMs }),
    ...(preparesOnDemand && { preparesOnDemand }),
  };
  return definePath({ ...path, pattern, access: "login", operations: { update } });
}

export type CredentialField = { type: "string"; secret: true; size: "medium"; description: string; default: "" };

/** Declares a token, a code or a signed request that a client presents. */
export function credentialField(description: string): CredentialField {
  return { type: "string", secret: true, size: "medium", description, default: "" };
}
