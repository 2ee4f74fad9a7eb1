/** Keeps the agent's token from the clients that use it through the proxy. */
import type { IncomingHttpHeaders } from "node:http";
import { parseObject } from "@strongroom/client/http";
import { type ApiCall, editJson } from "./api-call.ts";
import { Refusal, type Reply } from "./messages.ts";

/** The responses of these routes describe the token that was sent. */
const DESCRIBES_TOKEN = /\/auth\/token\/(?:lookup|renew)/;
/** A shorter token, such as a development server's `root`, also occurs as an ordinary word. */
const UNIQUE_LENGTH_MIN = 16;
const REDACTED = "[redacted]";

type Route = Pick<ApiCall, "path" | "namespace">;

export function describesToken(call: Route): boolean {
  return DESCRIBES_TOKEN.test(routeOf(call));
}

/** Throws `Refusal` if the response would hold the token in a form that `withoutToken` cannot see. */
export function refuseSealedCopy(call: Route, headers: Readonly<Record<string, string>>): void {
  if (describesToken(call) && "x-vault-wrap-ttl" in headers) {
    throw new Refusal(403, "the description of the auto-auth token cannot be wrapped");
  }
  if (routeOf(call).includes("/sys/websocket-ticket")) {
    throw new Refusal(403, "a ticket would work without the proxy: open the WebSocket through the proxy instead");
  }
}

/** Removes the token's id and accessor from its description, and replaces the token wherever else it occurs. */
export function withoutToken(reply: Reply, call: ApiCall): Reply {
  const { token } = call;
  let body = typeof reply.body === "string" ? Buffer.from(reply.body) : reply.body;
  if (describesToken(call) && parseObject(body.toString()) !== undefined) {
    const edited = editJson(body.toString(), (response) => {
      const [data, auth] = [response["data"], response["auth"]] as (Record<string, unknown> | null | undefined)[];
      if (data?.["id"] === token) for (const name of ["id", "accessor"]) delete data[name];
      if (auth?.["client_token"] === token) Object.assign(auth, { client_token: "", accessor: "" });
    });
    body = Buffer.from(edited);
  }
  if (token.length >= UNIQUE_LENGTH_MIN && body.includes(token)) {
    body = Buffer.from(body.toString("latin1").replaceAll(token, REDACTED), "latin1");
  }
  return { status: reply.status, headers: headersWithoutToken(reply.headers, token), body };
}

/** A gateway may repeat the headers of the request. */
export function headersWithoutToken(headers: Readonly<IncomingHttpHeaders>, token: string): IncomingHttpHeaders {
  const shows = (value: string): boolean =>
    token.length < UNIQUE_LENGTH_MIN ? value === token : value.includes(token);
  return Object.fromEntries(Object.entries(headers).filter(([, value]) => !shows(String(value))));
}

/** A server puts the namespace header before the path, so a client could move a part of the route into that header. */
function routeOf({ path, namespace }: Route): string {
  return `/${namespace}/${path.replace(/^\/+v1\//, "")}`.replace(/\/+/g, "/").toLowerCase();
}
