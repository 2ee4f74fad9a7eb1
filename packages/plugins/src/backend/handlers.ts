/** Serves a plugin's calls back with plain functions. */
import { type Server, type ServerUnaryCall, type sendUnaryData, status } from "@grpc/grpc-js";
import {
  create,
  type DescService,
  type MessageInitShape,
  type MessageShape,
  serviceDefinition,
} from "@strongroom/proto";
import { LogicalError } from "@strongroom/runtime";

export type Handlers<Service extends DescService> = {
  readonly [Name in keyof Service["method"]]: (
    request: MessageShape<Service["method"][Name]["input"]>,
  ) =>
    | MessageInitShape<Service["method"][Name]["output"]>
    | Promise<MessageInitShape<Service["method"][Name]["output"]>>;
};

/** The plugin gets the message of a `LogicalError`, and of no other error. */
export function addService<Service extends DescService>(
  server: Server,
  service: Service,
  handlers: Handlers<Service>,
): void {
  const implementation = service.methods.map(({ localName, output }) => {
    const handle = handlers[localName] as (request: unknown) => MessageInitShape<typeof output>;
    const serve = ({ request }: ServerUnaryCall<unknown, unknown>, reply: sendUnaryData<unknown>): void => {
      Promise.try(handle, request).then(
        (result) => reply(null, create(output, result)),
        (error: unknown) => {
          const details = error instanceof LogicalError ? error.message : "the server cannot answer now";
          reply({ code: status.UNKNOWN, details });
        },
      );
    };
    return [localName, serve];
  });
  server.addService(serviceDefinition(service), Object.fromEntries(implementation));
}
