/** Names a held request about secrets in the words that people use, such as "Copy secret/a to secret/b". */
import type { Namespace } from "@strongroom/core/common";
import type { GatedRequest } from "@strongroom/core/endpoint";
import {
  fieldsOf,
  type JsonNode,
  type LogicalRequest,
  type PathDefinition,
  type SecretAction,
} from "@strongroom/logical";
import { orUndefined } from "@strongroom/runtime";
import { storePathOf } from "../access/secret-names.ts";
import type { FoundRequest, HeldRequests } from "./held-requests.ts";
import type { HeldCall, SecretsSubject, SentKeys } from "./request-rows.ts";
import { bodyOf } from "./shown-parameters.ts";

/** A held call on a KV engine. */
export interface SecretCall extends SecretsSubject {
  readonly route: PathDefinition;
  readonly action: SecretAction | undefined;
}

type Parameters = Pick<LogicalRequest, "body" | "query">;

const VERBS: Readonly<Record<string, string>> = {
  read: "Read",
  create: "Create",
  update: "Change",
  patch: "Change",
  delete: "Delete",
};

/** Returns the stored name and title. For a request from before cluster version 12, it derives them. */
export function secretsSubjectOf(found: FoundRequest): SecretsSubject | undefined {
  const { subject } = found.request;
  return subject.kind === "call" ? (subject.secrets ?? heldSecretCall(found)) : undefined;
}

/** Undefined for a change, and for a request that is not about secrets. */
export function heldSecretCall({ requests, request }: FoundRequest): SecretCall | undefined {
  const { subject } = request;
  const place = requests.placeOf(request);
  if (subject.kind !== "call" || place === undefined) return undefined;
  const payload = requests.payloadOf(request);
  return secretCall(requests, place, subject, { body: payload && bodyOf(payload), query: new Map(payload?.query) });
}

/** `place` is the namespace in which the call runs. */
export function secretCall(
  requests: HeldRequests,
  place: Namespace,
  { path, operation }: Pick<HeldCall, "path" | "operation">,
  parameters: Parameters,
): SecretCall | undefined {
  const found = storePathOf(requests, requests.home, path);
  const match = found?.target.match;
  if (found === undefined || match === undefined) return undefined;
  const { route } = match;
  // The parameters may be those of another route, if the engine has got versions since.
  const action = orUndefined(() =>
    route.comparison?.action?.(fieldsOf(match, { operation, ...parameters }), operation),
  );
  const below = action?.name ?? match.captures.get("path");
  if (below === undefined) return undefined;
  const name = found.mount + below;
  const verb = action?.verb ?? (route === found.values ? VERBS[operation] : undefined);
  const to = action?.destination ? ` to ${place.path.slice(requests.home.path.length)}${action.destination}` : "";
  const title = verb ? `${verb} ${name}${to}` : `${name}: ${route.operations[operation]?.summary ?? operation}`;
  return { name, title, route, action };
}

/** Returns the keys that a put or a patch of the secret `name` gives. Undefined for any other call. */
export function sentKeys(name: string, { target, asked }: GatedRequest<unknown>): readonly SentKeys[] | undefined {
  const contents = target.match?.route.comparison?.contents;
  if (contents === undefined) return undefined;
  const given = contents === true ? asked.body : asked.body?.get(contents);
  if (!given?.isObject()) return undefined;
  const isRemoval = (value: JsonNode): boolean => asked.operation === "patch" && value.isNull();
  const members = given.members();
  const written = members.flatMap(({ key, value }) => (isRemoval(value) ? [] : key));
  return [{ name, written, removed: members.flatMap(({ key, value }) => (isRemoval(value) ? key : [])) }];
}
