/** `SysService`: endpoints without a token, which work on sealed nodes as well. */
import type { CoreResult } from "@strongroom/core";
import { LogicalError } from "@strongroom/logical";
import type { CeremonySchema, MessageInitShape, SealStateSchema, SysService } from "@strongroom/proto";
import { assert, utf8 } from "@strongroom/runtime";
import { type CeremonyViewsParts, ceremonyViews } from "../ceremony-views.ts";
import type { Call, CoreCaller } from "./core-caller.ts";
import type { Handlers } from "./dispatcher.ts";
import { GrpcRefusal } from "./errors.ts";
import {
  flagMember,
  listMember,
  type Members,
  numberMember,
  objectMember,
  optionalText,
  textMember,
  timeMember,
} from "./members.ts";

/** Longer than any key share; longer input is refused without parsing. */
const SHARE_BYTES_MAX = 256;
const HEX_DIGITS = utf8("0123456789abcdef");

export function sysHandlers(core: CoreCaller, parts: CeremonyViewsParts): Handlers<typeof SysService> {
  const read = async (call: Call, path: string): Promise<Members> =>
    plainBody(await core.callWithoutToken(call, { operation: "read", path }));

  return {
    async status(_request, call) {
      const [health, leader] = await Promise.all([read(call, "sys/health"), read(call, "sys/leader")]);
      return {
        initialized: flagMember(health, "initialized"),
        sealed: flagMember(health, "sealed"),
        leader: flagMember(leader, "is_self"),
        leaderApiAddress: textMember(leader, "leader_address"),
        leaderClusterAddress: textMember(leader, "leader_cluster_address"),
        raftCommittedIndex: BigInt(numberMember(leader, "raft_committed_index")),
        raftAppliedIndex: BigInt(numberMember(leader, "raft_applied_index")),
        version: textMember(health, "strongroom_version"),
        clusterName: optionalText(health, "cluster_name"),
        clusterId: optionalText(health, "cluster_id"),
      };
    },

    async sealStatus(_request, call) {
      return { state: sealState(await read(call, "sys/seal-status")) };
    },

    async unseal(request, call) {
      const { share, reset } = request;
      if (reset === share.length > 0) {
        throw new LogicalError("invalid_request", "give either a share or reset");
      }
      if (share.length > SHARE_BYTES_MAX) throw new LogicalError("invalid_request", "the key share is too long");
      const body = reset ? utf8('{"reset":true}') : shareBody(share);
      share.fill(0);
      try {
        const result = await core.callWithoutToken(call, { operation: "update", path: "sys/unseal", body });
        return { state: sealState(plainBody(result)) };
      } finally {
        body.fill(0);
      }
    },

    async *watchCeremony({ id }, call) {
      const { metadata, remoteAddress, signal } = call;
      const header = (name: string): string[] => metadata.get(name).map(String);
      call.forwarded = true;
      let found = false;
      for await (const body of ceremonyViews(parts, { remoteAddress, namespace: "", header }, { id, signal })) {
        found = true;
        yield { ceremony: ceremonyOf(body) };
      }
      if (!found && !signal.aborted)
        throw new GrpcRefusal("not_found", "there is no such ceremony, or it ended a while ago");
    },
  };
}

/** Builds `{"key":"<hexadecimal>"}` from bytes: a key share never becomes a string, which could not be wiped. */
function shareBody(share: Uint8Array): Uint8Array {
  const head = utf8('{"key":"');
  const tail = utf8('"}');
  const body = new Uint8Array(head.length + 2 * share.length + tail.length);
  body.set(head, 0);
  share.forEach((byte, index) => {
    body[head.length + 2 * index] = HEX_DIGITS[byte >>> 4] as number;
    body[head.length + 2 * index + 1] = HEX_DIGITS[byte & 15] as number;
  });
  body.set(tail, body.length - tail.length);
  return body;
}

function plainBody(result: CoreResult): Members {
  assert(result.kind === "plain", "this path answers without an envelope");
  return result.body;
}

function sealState(body: Members): MessageInitShape<typeof SealStateSchema> {
  return {
    type: textMember(body, "type"),
    initialized: flagMember(body, "initialized"),
    sealed: flagMember(body, "sealed"),
    threshold: numberMember(body, "t"),
    shares: numberMember(body, "n"),
    progress: numberMember(body, "progress"),
    nonce: textMember(body, "nonce"),
    version: textMember(body, "strongroom_version"),
    clusterName: optionalText(body, "cluster_name"),
    clusterId: optionalText(body, "cluster_id"),
  };
}

function ceremonyOf(body: Members): MessageInitShape<typeof CeremonySchema> {
  const settings = objectMember(body, "settings");
  const { secret_shares: shares, secret_threshold: threshold, pgp_fingerprints: fingerprints } = settings;
  return {
    id: textMember(body, "id"),
    kind: textMember(body, "kind"),
    state: textMember(body, "state"),
    revision: numberMember(body, "revision"),
    nonce: textMember(body, "nonce"),
    required: numberMember(body, "required"),
    progress: numberMember(body, "progress"),
    custodians: listMember(body, "custodians").map((custodian) => ({
      share: numberMember(custodian, "share"),
      label: textMember(custodian, "label"),
      ...(textMember(custodian, "given_at") !== "" && { givenAt: timeMember(custodian, "given_at") }),
    })),
    wrongShares: numberMember(body, "wrong_shares"),
    settings: {
      secretShares: Number(shares ?? 0),
      secretThreshold: Number(threshold ?? 0),
      requireVerification: settings["require_verification"] === true,
      pgpFingerprints: (fingerprints ?? []) as string[],
    },
    encodedToken: optionalText(objectMember(body, "result"), "encoded_token"),
  };
}
