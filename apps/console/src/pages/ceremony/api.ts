/** The endpoints of ceremonies. They belong to the root namespace, and custodians call them without a login. */
import type { Ceremony } from "@strongroom/workflows/responses";
import { useState } from "react";
import { useSealStatus } from "../../api/node.ts";
import { useLoad } from "../../api/queries.ts";
import { type Envelope, orMissing, request } from "../../api/request.ts";
import { useStream } from "../../api/stream.ts";
import type { Challenge } from "./share.ts";

export type Kind = Ceremony["kind"];

export interface Member {
  readonly name: string;
  readonly online: boolean;
  /** Null if the state is not known. */
  readonly sealed: boolean | null;
}

export const TITLES: Readonly<Record<Kind, string>> = {
  unseal: "Unseal the cluster",
  rekey: "Replace the key shares",
  "generate-root": "Generate a root token",
};

export const PROOF = "sys/custodians/proof";
export const CUSTODIANS = "sys/custodians";
export const POLL_MS = 2000;
const ANONYMOUS = { token: "", namespace: "" } as const;

/** Reads a path without a token. */
function look<T>(path: string, signal?: AbortSignal): Promise<T> {
  return request<T>({ operation: "read", path, ...ANONYMOUS, signal });
}

/** Writes to a path without a token. */
export function submit<T>(path: string, body: object): Promise<T> {
  return request<T>({ operation: "update", path, body, ...ANONYMOUS });
}

export function isRunning({ state }: Ceremony): boolean {
  return state === "collecting" || state === "verifying";
}

export function areOpen(members: readonly Member[]): boolean {
  return members.every(({ online, sealed }) => online && sealed === false);
}

/** Reads the challenge of a drill, which names the generation of the shares that are valid. */
export async function readChallenge(signal?: AbortSignal): Promise<Challenge> {
  return (await look<Envelope<Challenge>>(PROOF, signal)).data;
}

export function nameOf({ share, label }: { readonly share: number; readonly label: string }): string {
  return label || `Share ${share}`;
}

/** Returns the endpoints that replace the shares. With a key service, these are the recovery keys. */
export function useRekeyPath(): string {
  return useSealStatus().data?.recovery_seal ? "sys/rekey-recovery-key" : "sys/rekey";
}

interface Followed {
  /** Undefined while it loads, and null if there is no such ceremony. */
  readonly ceremony: Ceremony | null | undefined;
  readonly error: Error | null;
}

/** Follows a ceremony over a WebSocket, and polls while there is none, as behind some proxies. */
export function useCeremony(id: string): Followed {
  const [latest, setLatest] = useState<Ceremony>();
  const [isGone, setGone] = useState(false);
  const take = (next: Ceremony): void => {
    setGone(false);
    setLatest((known) => (known !== undefined && known.revision > next.revision ? known : next));
  };
  const hasEnded = latest !== undefined && !isRunning(latest);
  const path = hasEnded || isGone ? undefined : `sys/ceremony/${id}/watch`;
  const stream = useStream<Ceremony>({ path, anonymous: true, onMessage: take });
  const load = async (signal: AbortSignal): Promise<null> => {
    const found = await orMissing(look<Ceremony>(`sys/ceremony/${id}`, signal));
    if (found === null) setGone(true);
    else take(found);
    return null;
  };
  const { error } = useLoad(["ceremony", id], load, {
    enabled: !hasEnded,
    ...(stream !== "live" && !isGone && { everyMs: POLL_MS }),
  });
  if (latest === undefined) return { ceremony: isGone ? null : undefined, error };
  return {
    ceremony: isGone && !hasEnded ? { ...latest, state: "interrupted" } : latest,
    error: stream === "live" || hasEnded ? null : error,
  };
}

/** Follows the seal of each node during an unseal, and after a complete one. */
export function useMembers(ceremony: Ceremony): readonly Member[] {
  const [members, setMembers] = useState<readonly Member[]>([]);
  const isComplete = ceremony.state === "complete";
  const load = async (signal: AbortSignal): Promise<null> => {
    setMembers((await look<{ members: Member[] }>(`sys/ceremony/${ceremony.id}/members`, signal)).members);
    return null;
  };
  const everyMs = isComplete && !areOpen(members) ? POLL_MS / 2 : 2 * POLL_MS;
  useLoad(["members", ceremony.id, ceremony.state], load, isComplete || isRunning(ceremony) ? { everyMs } : {});
  return members;
}

/** Returns the name of the cluster, which a sealed node leaves out of its status. */
export function useClusterName(): string | undefined {
  return useLoad(["cluster-name"], (signal) => look<{ cluster_name: string }>("sys/ceremony/cluster", signal)).data
    ?.cluster_name;
}
