/** A held call on a KV secret in the words that people use: the secret's name, and the keys that it writes. */
import type { JsonMembers } from "@strongroom/core/request";
import { storePathOf } from "../policies/secret-names.ts";
import type { FoundRequest } from "./held-requests.ts";

const VERBS: Readonly<Record<string, string>> = {
  read: "Read",
  create: "Create",
  update: "Change",
  patch: "Change",
  delete: "Delete",
};

/** Returns the member `secret`, or no member for another request. `keys` is null unless they are all that the call gives. */
export function heldSecret({ requests, request }: FoundRequest): JsonMembers {
  const { subject } = request;
  if (subject.kind !== "call" || requests.placeOf(request) === undefined) return {};
  const found = storePathOf(requests, requests.home, subject.path);
  const match = found?.target.match;
  const below = match?.captures.get("path");
  if (found === undefined || match === undefined || below === undefined) return {};
  const name = found.mount + below;
  const verb = match.route === found.values ? VERBS[subject.operation] : undefined;
  const summary = match.route.operations[subject.operation]?.summary ?? subject.operation;
  const payload = requests.payloadOf(request);
  const contents = payload?.query.length === 0 ? match.route.comparison?.contents : undefined;
  const given: unknown = contents && (contents === true ? payload?.shown : Object(payload?.shown)[contents]);
  const keys = typeof given === "object" && given !== null ? Object.keys(given) : null;
  return { secret: { name, title: verb ? `${verb} ${name}` : `${name}: ${summary}`, keys } };
}
