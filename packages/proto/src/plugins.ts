/** The services of plugins. They have their own entry point because a server without plugins does not need them. */
export {
  type Auth,
  Backend,
  Events,
  type ExistenceReply,
  Observations,
  type ProtoError,
  type RequestReply,
  RequestReplySchema,
  RequestSchema,
  type Response,
  Storage,
  SystemView,
} from "./gen/plugins/backend_pb.ts";
export { Database } from "./gen/plugins/database_pb.ts";
export { GRPCBroker, GRPCController, GRPCStdio } from "./gen/plugins/go-plugin_pb.ts";
export { PluginMultiplexing } from "./gen/plugins/multiplexing_pb.ts";
