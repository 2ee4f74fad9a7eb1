import { expect, it } from "vitest";
import { SharedCommandAuthenticator } from "./command-authenticator.ts";
import { openTestBarrier } from "./testing/index.ts";

it("signs a snapshot with a key of its own keyring, even if the keys rotate while it is saved", () => {
  const [{ barrier, initialized }, restored] = [openTestBarrier(), openTestBarrier()];
  const signer = barrier.snapshotSigner();
  barrier.refresh(barrier.rotate({ keyringRecord: initialized.keyringRecord, nowMs: 0 }));
  const trailer = Uint8Array.of(1, 2, 3);
  const { keyId, mac } = signer.sign(trailer);
  expect(new SharedCommandAuthenticator(restored.keys).verify(keyId, trailer, mac, "snapshot")).toBe("ok");
});
