/** The part that the test servers of all providers share: their address, their requests and the faults of a test. */
import { startApi, type TestRequest, type TestResponse } from "./api-server.ts";

/** Returns undefined for a request that is not its own. */
export type Route = (request: TestRequest) => TestResponse | undefined;

/** Small, so that every listing has several pages. */
const PAGE_SIZE = 3;

export abstract class ProviderServer {
  url = "";
  readonly requests: TestRequest[] = [];
  /** Answers in place of the server. */
  fault: Route = () => undefined;
  /** Each answer waits for it. */
  beforeAnswer: (request: TestRequest) => Promise<void> = () => Promise.resolve();
  close: () => Promise<void> = () => Promise.resolve();

  protected abstract answer(request: TestRequest): TestResponse;

  async listen(): Promise<void> {
    const api = await startApi(async (request) => {
      this.requests.push(request);
      await this.beforeAnswer(request);
      return this.fault(request) ?? this.answer(request);
    });
    [this.url, this.close] = [api.url, api.close];
  }
}

/** Returns the page of a listing that starts at `position`, and the position of the next one. */
export function pageAt<T>(
  all: readonly T[],
  position: string | null | undefined,
): { readonly items: readonly T[]; readonly next: string | undefined } {
  const start = Number(position ?? 0);
  const end = start + PAGE_SIZE;
  return { items: all.slice(start, end), next: end < all.length ? String(end) : undefined };
}

/** Returns the answer of the first route that has one. */
export function routed(routes: readonly Route[], request: TestRequest): TestResponse | undefined {
  for (const route of routes) {
    const response = route(request);
    if (response !== undefined) return response;
  }
  return undefined;
}
