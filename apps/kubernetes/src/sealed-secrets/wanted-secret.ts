/** The Secret that a SealedSecret describes. */
import { createHmac } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { bytesOf, parseTemplate, renderText, StringMap, textOf, type World } from "@strongroom/template";
import type { WithStatus } from "../cluster/conditions.ts";
import { orFail, SetupError } from "../cluster/errors.ts";
import { later } from "../cluster/later.ts";
import { type KubeSecret, memberOf } from "../cluster/objects.ts";
import type { WantedSecret } from "../cluster/owned-secrets.ts";
import { ownerOf, writerOf } from "../cluster/secret-claims.ts";
import { newBudget } from "../external-secrets/limits.ts";
import { CONTROLLER_SPRIG } from "../templates/sprig-functions.ts";
import { hasFlag, type Spec } from "./definition.ts";
import type { Unsealed } from "./unsealer.ts";

interface Inputs {
  readonly object: WithStatus;
  readonly spec: Spec;
  readonly unsealed: Unsealed;
  readonly existing: KubeSecret | undefined;
}

type Data = Map<string, Uint8Array>;

/**
 * Shows that the Secret's data came from the present templates and values. A template may be random, as `htpasswd` is,
 * and rendering it at each restart would change the Secret.
 */
const RECEIPT_ANNOTATION = "strongroom.io/rendered";

/** Throws `SetupError`. */
export function wantedSecret(inputs: Inputs, world: World): WantedSecret {
  const { object, spec, unsealed, existing } = inputs;
  const { metadata, type, immutable, data: templates = {} } = spec.template ?? {};
  const plain: Data = new Map([...unsealed.values].filter(([key]) => memberOf(templates, key) !== null));
  // A sealed value takes precedence over a template with the same key.
  const sources = Object.entries(templates).flatMap(([key, text]) =>
    text === null || unsealed.values.has(key) ? [] : [[key, text] as const],
  );
  const rendered = renderedEarlier(inputs, sources) ?? withInherited(inputs, sources, world);
  const isManaged = hasFlag(existing?.metadata, "managed");
  const isPatched = hasFlag(existing?.metadata, "patch");
  const isOwn = existing === undefined || ownerOf(existing) === writerOf(object);
  if (!isOwn && !isManaged && !isPatched) {
    throw new SetupError(
      `the Secret "${object.metadata.name}" already exists and is not managed by SealedSecret: delete it, or annotate it with sealedsecrets.bitnami.com/managed=true or sealedsecrets.bitnami.com/patch=true`,
    );
  }
  const ownedMode = hasFlag(metadata, "skip-set-owner-references") ? "orphan" : "owned";
  return {
    name: object.metadata.name,
    mode: isOwn || isManaged ? ownedMode : "merged",
    keepsKeys: isPatched,
    adopts: (secret) => hasFlag(secret.metadata, "managed"),
    data: new Map([...plain, ...rendered]),
    type: type || undefined,
    immutable,
    labels: metadata?.labels,
    annotations: {
      ...metadata?.annotations,
      ...(sources.length > 0 && { [RECEIPT_ANNOTATION]: receiptOf(inputs, rendered) }),
    },
    finalizers: metadata?.finalizers,
  };
}

type Sources = readonly (readonly [key: string, text: string])[];

/** A template sees the values, and the unrendered text of the other templates. */
function render(sources: Sources, { values }: Unsealed, world: World): Data {
  const data = new StringMap([...sources, ...[...values].map(([key, value]) => [key, textOf(value)] as const)]);
  const budget = newBudget();
  const renderOne = ([name, text]: Sources[number]): [string, Uint8Array] =>
    orFail(`spec.template.data.${name}`, () => {
      const template = parseTemplate(text, { name, functions: CONTROLLER_SPRIG });
      return [name, bytesOf(renderText(template, data, { context: world, budget }))];
    });
  return new Map(sources.map(renderOne));
}

function renderedEarlier(inputs: Inputs, sources: Sources): Data | undefined {
  const { data, metadata } = inputs.existing ?? {};
  if (sources.some(([key]) => memberOf(data, key) === undefined)) return undefined;
  const found: Data = new Map(sources.map(([key]) => [key, Buffer.from(memberOf(data, key) ?? "", "base64")]));
  return metadata?.annotations?.[RECEIPT_ANNOTATION] === receiptOf(inputs, found) ? found : undefined;
}

/** Renders the templates. At a takeover, one that differs at each rendering keeps what Sealed Secrets made of it. */
function withInherited({ object, unsealed, existing }: Inputs, sources: Sources, world: World): Data {
  const rendered = render(sources, unsealed, world);
  const { status, metadata } = object;
  const isSynced = status?.["observedGeneration"] === metadata.generation && status?.conditions?.[0]?.status === "True";
  if (!isSynced || existing === undefined || existing.metadata.annotations?.[RECEIPT_ANNOTATION]) return rendered;
  const again = render(sources, unsealed, later(world));
  for (const [key, value] of rendered) {
    const present = memberOf(existing.data, key);
    if (present && !isDeepStrictEqual(value, again.get(key))) rendered.set(key, Buffer.from(present, "base64"));
  }
  return rendered;
}

/** Its key is made of the session keys, so that a reader of the annotation cannot test guesses of a value. */
function receiptOf({ spec, unsealed }: Inputs, rendered: Data): string {
  const results = [...rendered].map(([key, value]) => [key, Buffer.from(value).toString("base64")]);
  return createHmac("sha256", Buffer.concat(unsealed.sessionKeys))
    .update(JSON.stringify([spec.encryptedData, spec.template?.data, results]))
    .digest("base64url");
}
