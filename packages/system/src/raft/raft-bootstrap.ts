/**
 * `sys/storage/raft/bootstrap/challenge` and `…/answer`: a node that can use the cluster's key services gets a join token
 * without an operator. Vault's paths; the contents are ours, and only our nodes use them.
 */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalid, noEffect } from "@strongroom/logical";
import { toBase64 } from "@strongroom/runtime";

const OF_VAULT = "Only the nodes of Vault send it, and they cannot join.";

export function raftBootstrapPaths({ dependencies }: Pick<CoreServices, "dependencies">): readonly SystemPath[] {
  const { joinVoucher } = dependencies.cluster;
  const challenge = defineSystemPath({
    pattern: "storage/raft/bootstrap/challenge",
    effect: "session",
    access: "open",
    run: "effect",
    fields: { server_id: noEffect("string", OF_VAULT) },
    operations: {
      update: {
        summary: "Request the secret that a joining node must decrypt.",
        handler: async () => {
          const { period, sealedSecrets } = await joinVoucher.challenge();
          const seals = sealedSecrets.map(({ type, name, keyId, ciphertext }) => ({
            type,
            name,
            key_id: keyId,
            ciphertext: toBase64(ciphertext),
          }));
          return { kind: "data", data: { period, seals } };
        },
      },
    },
    synopsis: "Begin to join as a node that the key services vouch for.",
    description: "The secret is encrypted by each of the cluster's key services, and is valid for ten minutes.",
  });
  const answer = defineSystemPath({
    pattern: "storage/raft/bootstrap/answer",
    effect: "session",
    access: "open",
    run: "effect",
    fields: {
      period: { type: "int", description: "The period that the challenge named." },
      name: { type: "string", description: "Name of the node that joins." },
      public_key: {
        type: "string",
        size: "medium",
        description: "X25519 key to encrypt the join token to, in base64.",
      },
      mac: { type: "string", secret: true, description: "Proof that the node has decrypted the secret, in base64." },
      answer: { ...noEffect("string", OF_VAULT), secret: true },
      cluster_addr: noEffect("string", OF_VAULT),
      non_voter: noEffect("bool", OF_VAULT),
      sdk_version: noEffect("string", OF_VAULT),
      server_id: noEffect("string", OF_VAULT),
      upgrade_version: noEffect("string", OF_VAULT),
    },
    operations: {
      update: {
        summary: "Request a join token with the decrypted secret.",
        handler: async (_context, fields) => {
          const [period, name, publicKey, mac] = [
            fields.get("period"),
            fields.get("name"),
            fields.get("public_key"),
            fields.get("mac"),
          ];
          if (period === undefined || name === undefined || publicKey === undefined || mac === undefined)
            throw invalid("period, name, public_key and mac must be given");
          const admission = await joinVoucher.admit({
            period,
            name,
            publicKey: Buffer.from(publicKey, "base64"),
            mac: Buffer.from(mac, "base64"),
          });
          const data = { token: toBase64(admission.sealedToken), mac: toBase64(admission.mac) };
          return { kind: "data", data };
        },
      },
    },
    synopsis: "Join as a node that the key services vouch for.",
    description: "The join token is encrypted to the node's key.",
  });
  return [challenge, answer];
}
