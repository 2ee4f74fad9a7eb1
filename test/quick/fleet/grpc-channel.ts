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
  const server = new DirectGrpc({ ...cluster.node.dependencies, core: cluster.node.core });
  const connect = async (): Promise<void> => {
    if (link.state === "dead") await new Promise(() => {});
    const failure = link.connect(host, ca());
    if (failure !== undefined) throw tryError(status.UNAVAILABLE, failure.message, false);
  };
  return {
    address: `${host}:${port}`,
    async unary(method, request, { metadata }) {
      await connect();
      cluster.running++;
      try {
        return (await server.unary(method, request, { metadata, signal: new AbortController().signal })) as never;
      } catch (thrown) {
        const [error, { path, body }] = [thrown as TryError, request as { path?: string; body?: Uint8Array }];
        const subcode = error.metadata.get("strongroom-subcode")[0]?.toString();
        if (body && path?.endsWith("/login")) link.onRefusedLogin(fromUtf8(body), subcode);
        throw Object.assign(error, { sent: true });
      } finally {
        cluster.running--;
      }
    },
    async *stream(method, request, { metadata, signal }) {
      await connect();
      const cut = new AbortController();
      const stream = { destroy: () => cut.abort() };
      link.streams.add(stream);
      try {
        const sender = { metadata, signal: AbortSignal.any([signal, cut.signal]) };
        yield* server.stream(method, request, sender) as AsyncIterable<never>;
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
