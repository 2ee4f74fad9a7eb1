import { requireLinux } from "@strongroom/os";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT } from "../../errors.ts";
import { PROGRAM_FLAGS, programOptions } from "./common-flags.ts";
import { loginFlags, loginSettings, SERVER_FLAGS, serverSettings } from "./upstream-flags.ts";

const ENDPOINT = "/run/strongroom/kms.sock";
const KEY = "transit/kubernetes";
const LOGIN_FLAGS = loginFlags(["approle", "cert", "jwt", "token"]);

export const kubernetesKms: Command = defineCommand({
  description: `Serves version 2 of the KMS protocol to a Kubernetes API server, which then encrypts what it stores in etcd under a transit key. Runs beside each API server until it gets SIGINT or SIGTERM.

  strongroom kubernetes kms -address=https://strongroom:8200 \\
    -role-id-file=role-id -secret-id-file=secret-id

The API server cannot start without the plugin, so neither the login nor Strongroom may depend on that cluster.`,
  flags: {
    endpoint: { kind: "string", value: "SOCKET", help: "Path of the Unix socket to listen on.", default: ENDPOINT },
    key: { kind: "string", value: "MOUNT/NAME", help: "The transit key.", default: KEY },
    ...SERVER_FLAGS,
    ...LOGIN_FLAGS,
    ...PROGRAM_FLAGS,
  },
  async run(context, { flags }) {
    requireLinux("strongroom kubernetes kms");
    const { runKms } = await import("@strongroom/kubernetes/kms");
    await runKms({
      ...programOptions(context, flags),
      endpoint: flags.endpoint ?? ENDPOINT,
      key: flags.key ?? KEY,
      server: serverSettings(context, flags),
      login: loginSettings(LOGIN_FLAGS, flags),
    });
    return EXIT.ok;
  },
});
