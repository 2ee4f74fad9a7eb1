/** The library's channel to a node, over a link. */
import { status } from "@grpc/grpc-js";
import { DirectGrpc } from "@strongroom/api/testing";
import { type CallChannel, tryError } from "@strongroom/client/testing";
import { fromUtf8 } from "@strongroom/runtime";
import type { Cluster, Link } from "./cluster.ts";

type TryError = ReturnType<typeof tryError>;

interface Target {
  readonly host: string;
  readonly port: number;
  readonly ca: () => string | undefined;
}

export function grpcChannel(cluster: Cluster, link: Link, { host, port, ca }: Target): CallChannel {
  const server = (): DirectGrpc => new DirectGrpc({ ...cluster.node.dependencies, core: cluster.coreAt(host) });
  const connect = async (): Promise<void> => {
    if (link.state === "dead") await new Promise(() => {});
    const failure = link.connect(host, ca());
    if (failure !== undefined) throw tryError(status.UNAVAILABLE, failure.message, false);
  };
  return {
    address: `${host}:${port}`,
    async unary(method, request, { metadata, timeoutMs, signal }) {
      await connect();
      const left = new AbortController();
      const { promise: abandoned, reject } = Promise.withResolvers<never>();
      const leave = (): void => {
        reject(tryError(status.DEADLINE_EXCEEDED, "the deadline has passed", true));
        left.abort();
      };
      const cancel = link.parts.timers?.after(Math.ceil(timeoutMs), leave);
      signal?.addEventListener("abort", leave);
      cluster.running++;
      const serving = server()
        .unary(method, request, { metadata, signal: left.signal })
        .finally(() => cluster.running--);
      try {
        return (await Promise.race([serving, abandoned])) as never;
      } catch (thrown) {
        const [error, { path, body }] = [thrown as TryError, request as { path?: string; body?: Uint8Array }];
        const subcode = error.metadata.get("strongroom-subcode")[0]?.toString();
        if (body && path?.endsWith("/login")) link.onRefusedLogin(fromUtf8(body), subcode);
        throw Object.assign(error, { sent: true });
      } finally {
        cancel?.();
        signal?.removeEventListener("abort", leave);
      }
    },
    async *stream(method, request, { metadata, signal }) {
      await connect();
      const cut = new AbortController();
      const stream = { destroy: () => cut.abort() };
      link.streams.add(stream);
      try {
        const sender = { metadata, signal: AbortSignal.any([signal, cut.signal]) };
        yield* server().stream(method, request, sender) as AsyncIterable<never>;
      } catch (thrown) {
        if (!cut.signal.aborted) throw Object.assign(thrown as TryError, { sent: true });
      } finally {
        link.streams.delete(stream);
        cut.abort();
      }
      throw tryError(status.UNAVAILABLE, "the stream ended", true);
    },
    knock: async () => false,
    close: () => {},
  };
}
