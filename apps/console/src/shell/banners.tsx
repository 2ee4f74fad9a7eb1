/** Warnings and offers that concern every page. */
import type { ReactNode } from "react";
import { useUndoOffer } from "../api/undo.ts";
import { lazy } from "../components/lazy.tsx";
import { Notice } from "../components/states.tsx";
import { useNow } from "../components/time.tsx";
import { IDLE_MS } from "../session/lifetime.ts";
import { useSession } from "../session/store.ts";

const UndoBanner = lazy(() => import("./undo-banner.tsx"));

const WARNING_MS = 120_000;

export function Banners({ isDisconnected }: { readonly isDisconnected: boolean }): ReactNode {
  const session = useSession();
  const offer = useUndoOffer();
  const nowMs = useNow(1000);
  const isSoon = (atMs: number | null): boolean => atMs !== null && atMs - nowMs < WARNING_MS;
  const isEnding = session?.renewAtMs === null && isSoon(session.expiresAtMs);
  return (
    <div className="banners stack tight">
      {isDisconnected && (
        <Notice tone="bad">Disconnected: the node does not answer. This page may be out of date. Reconnecting…</Notice>
      )}
      {isEnding && (
        <Notice tone="warn">
          Your token ends within two minutes and cannot be renewed. Unsaved edits are kept until you log in again.
        </Notice>
      )}
      {!isEnding && session !== undefined && isSoon(session.activeAtMs + IDLE_MS) && (
        <Notice tone="warn">
          You are idle, so your login ends within two minutes. Press any key to stay. Credentials and tokens that you
          have issued stay valid.
        </Notice>
      )}
      {offer && <UndoBanner key={offer.number} offer={offer} />}
    </div>
  );
}
