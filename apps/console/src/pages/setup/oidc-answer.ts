/** Passes a provider's answer from the tab in which it arrives to the tab of a set-up that tests the login. */

const CHANNEL = "strongroom-oidc-trial";

/** Offers the query of a callback to the other tabs, and closes this tab if one of them takes it. */
export function offerAnswer(answer: URLSearchParams): void {
  const channel = new BroadcastChannel(CHANNEL);
  channel.onmessage = ({ data }: MessageEvent<{ taken?: string }>) => data.taken === answer.get("state") && close();
  channel.postMessage({ offered: answer.toString() });
}

/** Waits for the answer to the login that begins at the address. Throws if the signal aborts. */
export async function awaitAnswer(address: string, signal: AbortSignal): Promise<URLSearchParams> {
  signal.throwIfAborted();
  const [state, channel] = [new URL(address).searchParams.get("state"), new BroadcastChannel(CHANNEL)];
  try {
    return await new Promise((resolve, reject) => {
      signal.addEventListener("abort", () => reject(signal.reason));
      channel.onmessage = ({ data }: MessageEvent<{ offered?: string }>) => {
        const answer = new URLSearchParams(data.offered);
        if (answer.get("state") !== state) return;
        channel.postMessage({ taken: state });
        resolve(answer);
      };
    });
  } finally {
    channel.close();
  }
}
