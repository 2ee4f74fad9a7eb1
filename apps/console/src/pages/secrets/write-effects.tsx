/** Says what a write does to the other versions of a secret, and how long the new one lives. */
import type { UseQueryResult } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { useLoad } from "../../api/queries.ts";
import { orElse, orMissing, read } from "../../api/request.ts";
import { type Rules, useRules } from "../../api/rules.ts";
import { Loaded, Notice } from "../../components/states.tsx";
import { counted, durationText, erasedByWrite, lifetimeSeconds, versionsKept, versionsText } from "./retention.ts";
import { apiPath, type Entry, type Metadata, type Settings } from "./store.ts";

/** A member is undefined if the token may not read it. The metadata of a secret that does not exist is null. */
export interface Stored {
  readonly metadata: Metadata | null | undefined;
  readonly config: (Settings & { readonly max_age?: string }) | undefined;
}

export function useStored(entry: Entry): UseQueryResult<Stored> {
  const rules = useRules();
  return useLoad(["secret", "settings", entry.path], () => readStored(entry, rules));
}

export async function readStored(entry: Entry, rules: Rules): Promise<Stored> {
  if (!entry.hasVersions) return { metadata: undefined, config: undefined };
  const [metadata, config] = await Promise.all([
    ifAllowed<Metadata>(apiPath(entry, "metadata"), rules),
    readConfig(entry, rules),
  ]);
  return { metadata, config };
}

export async function readConfig({ mount, hasVersions }: Entry, rules: Rules): Promise<Stored["config"]> {
  return hasVersions ? ((await ifAllowed<Settings>(`${mount.path}config`, rules)) ?? undefined) : undefined;
}

export function WriteEffects({ entry }: { readonly entry: Entry }): ReactNode {
  return (
    <Loaded query={useStored(entry)}>{(stored) => <Effects entry={entry} stored={stored} isNew={false} />}</Loaded>
  );
}

export function Effects({ entry, stored, isNew }: { entry: Entry; stored: Stored; isNew: boolean }): ReactNode {
  if (!entry.hasVersions) {
    return !isNew && <Notice tone="warn">This engine keeps no versions, so the old values are erased.</Notice>;
  }
  const { metadata, config } = stored;
  const seconds = lifetimeSeconds(metadata ?? undefined, config);
  const isExact = metadata !== undefined && config !== undefined;
  return (
    <>
      {!isNew && <Erasure {...stored} />}
      {seconds > 0 && (
        <Notice tone="warn">
          The new version is deleted automatically after {durationText(seconds)}
          {isExact ? "." : ", unless a setting that your token may not read changes that."}
        </Notice>
      )}
    </>
  );
}

function Erasure({ metadata, config }: Stored): ReactNode {
  const kept = metadata ? versionsKept(metadata, config) : undefined;
  if (!metadata || kept === undefined) return null;
  const erased = erasedByWrite(metadata, kept);
  if (erased.length === 0) return null;
  return (
    <Notice tone="warn">
      This erases {versionsText(erased)} for good, because the secret keeps only {counted(kept, "version")}.
    </Notice>
  );
}

/** Returns null if nothing is at the path, and undefined if the token may not read it. */
export async function ifAllowed<T>(path: string, { may }: Rules): Promise<T | null | undefined> {
  return may(path, "read") ? orElse(orMissing(read<T>(path)), [403], undefined) : undefined;
}
