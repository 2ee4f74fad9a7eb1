/** The meaning of each error code that a client can receive, and what to do about it, for `docs/reference/errors.md`. */
import type { RefusalSubcode } from "@strongroom/logical";

const OTHER_NODE = "Repeat the request on another node.";
const LIST_PEERS = "Look at the members with `strongroom operator raft list-peers`.";
const CHECK_WRITE = "Repeat the write with the same idempotency key, or read what it would have changed.";
const REPORT = "Search the node's log for the request's id, and report the fault.";

export const ERROR_MEANINGS: Readonly<Record<string, readonly [meaning: string, remedy: string]>> = {
  already_a_member: [
    "A node with this id or name is a member already.",
    "Remove the old member, and join with an empty data directory.",
  ],
  already_initialized: [
    "The cluster was initialized before.",
    "Unseal it and log in. A new cluster needs empty data directories.",
  ],
  audit_outcome_unknown: [
    "The write was committed, but its response could not be recorded and was withheld.",
    `Repair the disk of the node's audit stream. ${CHECK_WRITE}`,
  ],
  audit_unavailable: [
    "The node cannot write its audit stream, so it answers no request.",
    `${OTHER_NODE} Check the disk of the audit stream.`,
  ],
  bad_batch: [
    "A message on a stream of batched calls is malformed or too large.",
    "Correct the message as the error says, and open a new stream.",
  ],
  bad_header: ["A header is malformed, or is given twice.", "Correct the header that the error names."],
  bad_join_token: [
    "The text is not a join token, or is damaged.",
    "Copy it again, or create another with `strongroom operator raft join-token`.",
  ],
  bad_metadata: [
    "The call's metadata is malformed, repeated or not supported.",
    "Correct the entry that the error names.",
  ],
  bad_request_target: [
    "The path or the query is malformed or ambiguous.",
    "Remove empty segments, `.`, `..` and encoded slashes, and percent-encode other special characters.",
  ],
  bad_target: ["Leadership cannot go to the chosen node.", "Name another voter that is online."],
  body_too_large: [
    "The body is larger than the listener accepts. Without a token that may write to the path, the limit is 64 KiB.",
    "Check the token, send less, or raise `max_request_size`.",
  ],
  cancelled: ["The client has cancelled the call.", `Nothing, for a read. ${CHECK_WRITE}`],
  ceremony_refused: [
    "The ceremony does not exist, or the caller may not change it.",
    "Look at the running ceremonies with `strongroom ceremony watch`.",
  ],
  ceremony_unavailable: [
    "The node that collects the key shares cannot be reached.",
    "Try again once the cluster has a leader.",
  ],
  check_and_set_mismatch: [
    "The write's `cas` is not the current version, so nothing was written.",
    "Read the current version, apply your change to it, and write again.",
  ],
  check_and_set_required: [
    "The object or its mount has `cas_required`, and the write has no `cas`.",
    "Send the current version as `cas`, or 0 for a new secret.",
  ],
  closing: ["The node is shutting down.", OTHER_NODE],
  command_rejected: ["All nodes refused the write. Nothing was written.", REPORT],
  data_damaged: [
    "A row on this node's disk has wrong contents.",
    `${OTHER_NODE} The node fetches sound data from another member; check its disk and memory.`,
  ],
  disk_full: [
    "A data directory is nearly full, so the write was refused.",
    "Free or add space, or delete secrets, and repeat the write.",
  ],
  duplicate_json_key: ["A JSON object in the body has the same key twice.", "Send each key once."],
  external_error: [
    "Another system, such as a database or a cloud's API, refused or did not answer.",
    "Read that system's reason in the error. Check its address and the mount's credentials.",
  ],
  idempotency_key_expired: [
    "The time in the idempotency key differs from the servers' clocks by more than ten minutes. This request was not executed.",
    "Check whether an earlier attempt took effect, correct the client's clock, and create a new key.",
  ],
  idempotency_key_invalid: [
    "The idempotency key is not a UUIDv7. The request was not executed.",
    "Create a new UUIDv7 for each write.",
  ],
  idempotency_key_reused: [
    "The idempotency key was used for a different request.",
    "Create a new key for each write, and keep it only for repeats of that write.",
  ],
  init_refused: [
    "This node must not start a cluster, for example because it is configured to join one, or a node of its `retry_join` has one.",
    "Initialize the first node, and let the others join it. `strongroom status` says why a node has not joined.",
  ],
  integrity: [
    "Stored data failed its authentication.",
    `${OTHER_NODE} Examine this one with \`strongroom operator diagnose\`.`,
  ],
  internal: ["The server met an unexpected error. A write may have taken effect.", REPORT],
  invalid_audit_device: [
    "The type or an option of the audit device is not valid.",
    "Correct the option that the error names.",
  ],
  invalid_field: [
    "A field has the wrong type, size or value.",
    "Correct the field that the error names. `strongroom path-help PATH` describes all fields.",
  ],
  invalid_path: [
    "The path is too long, or has a name that is not allowed.",
    "Use at most 64 segments and 4,096 bytes, without `.`, `..` or control characters.",
  ],
  invalid_pgp_key: [
    "A PGP public key cannot be read or cannot encrypt.",
    "Export the key again, and check that it has a valid subkey for encryption.",
  ],
  invalid_policy: ["The policy has a mistake.", "Correct the place that the error names."],
  invalid_request: [
    "The endpoint refused the request, because of its fields or of what is stored.",
    "Follow the error's text. The same request will fail again.",
  ],
  invalid_seal_config: [
    "The number of key shares or the threshold is not valid.",
    "Choose at most 255 shares, and a threshold that is not above their number.",
  ],
  invalid_share: [
    "The text cannot be a key share.",
    "Copy the whole share again, in base64 or hexadecimal. Decrypt it first if it was encrypted with PGP.",
  ],
  json_too_complex: ["The body is nested too deeply or has too many values.", "Flatten or split the data."],
  key_service: [
    "The key service of the seal did not encrypt or decrypt.",
    "Read the service's reason in the error. Check its address, its key and the node's credentials.",
  ],
  keyring_full: [
    "The keyring has the largest possible number of encryption keys.",
    "Keep the current key: it cannot be rotated again.",
  ],
  last_voter: ["The only voter cannot be removed or demoted.", "Add and promote another node first."],
  leadership_lost: ["Another node became the leader while this one worked on the request.", "Repeat the request."],
  legacy_refusal: [
    "The request is not valid. The status is 500 only because Vault's clients expect that here.",
    "Follow the error's text. The same request will fail again.",
  ],
  list_too_large: [
    "The folder has more names than one response may have.",
    "List it in pages, with `after` and `limit`.",
  ],
  malformed_json: ["The body is not valid JSON in UTF-8.", "Correct it at the position that the error names."],
  membership_conflict: ["Another change of the members happened at the same time.", `${LIST_PEERS} Then try again.`],
  missing_token: ["The call has no token.", "Send one in the metadata `x-vault-token`."],
  namespace_locked: [
    "The namespace, or one above it, is locked.",
    "Have its administrator run `strongroom namespace unlock`. Other nodes answer the same.",
  ],
  namespace_not_found: [
    "The namespace does not exist.",
    "Check `X-Vault-Namespace`, `-namespace` and `VAULT_NAMESPACE`.",
  ],
  namespace_sealed: [
    "The namespace has a seal of its own, which is closed.",
    "Have its custodians run `strongroom namespace unseal`. Other nodes answer the same.",
  ],
  negotiation_required: [
    "The login needs a valid Kerberos ticket.",
    "Get a ticket, and send it in the header `Authorization: Negotiate`.",
  ],
  not_a_member: ["No member has this id.", LIST_PEERS],
  not_caught_up: ["The node is offline or lags behind the leader.", "Try again when it has caught up."],
  not_committed: ["The write was not accepted in time. Nothing was written, and nothing will be.", "Repeat the write."],
  not_found: [
    "Nothing is stored at the path, or the version was deleted.",
    "Check the path and the namespace. On KV version 2, the API's path has `data/` after the mount.",
  ],
  not_initialized: [
    "The node belongs to no cluster yet.",
    "Run `strongroom operator init` for a new cluster, or let the node join one.",
  ],
  outcome_unknown: ["The write may have taken effect, or may do so later; in either case completely.", CHECK_WRITE],
  overloaded: [
    "A quota, the client's budget or the node's capacity is used up. The request has changed nothing.",
    "Repeat it after the time in `Retry-After`, or on another node.",
  ],
  peer_unavailable: ["Another member that the request needs did not answer.", `${LIST_PEERS} Then try again.`],
  permission_denied: [
    "The token is missing or not valid, or its policies do not allow the request.",
    "Log in again if the subcode is `invalid_token`. Otherwise `strongroom policy explain` shows the rule that decides.",
  ],
  prepared_stale: ["A setting changed repeatedly while the request was being prepared.", "Repeat the request."],
  quarantined: [
    "This node's data differs from the cluster's, so it no longer serves.",
    "Use another node. Remove this one, and let it join again with an empty data directory.",
  ],
  quorum_at_risk: [
    "After this change, too few voters would be online for a majority.",
    "Bring a voter back, or first remove one that is offline.",
  ],
  removed_node: ["This node was removed from the cluster.", "Let it join again with an empty data directory."],
  revocation_pending: [
    "The leases are revoked, but their credentials were not yet removed from the other system.",
    "Repeat the request to wait longer. The leader keeps trying in any case.",
  ],
  sealed: [
    "The node is sealed, so it cannot decrypt its data.",
    "Use another node, or unseal this one. `strongroom status` shows what it waits for.",
  ],
  second_holder: [
    "Two running processes claim to be the same node.",
    "Stop the one that runs on a copy of the data directory.",
  ],
  state_unproven: [
    "The keys are right, but the node cannot yet prove that its data is the cluster's.",
    "Follow the error's text. Usually more members must be online.",
  ],
  too_large: [
    "A row is larger than 1 MiB, or all writes of the request exceed 8 MiB or 4,096 rows.",
    "Store less in one secret, or split the request.",
  ],
  unavailable: [
    "The node cannot reach a leader or a majority in time.",
    `${OTHER_NODE} If all fail, check that most voters run and reach each other.`,
  ],
  unknown_node: ["The cluster knows no node of this name or id.", LIST_PEERS],
  unseal_failed: [
    "The key shares are valid, but they do not decrypt the root key.",
    "Examine the node with `strongroom operator diagnose`, and unseal another one.",
  ],
  unserved: [
    "The worker or member that handles this request is starting, or runs the previous release.",
    "Repeat the request after a moment, or finish the upgrade.",
  ],
  unsupported_backend: [
    "The type of engine or auth method, or one of its options, is not supported.",
    "Check the spelling. A type of a new release can be mounted once all members run that release.",
  ],
  unsupported_encoding: ["The body has a `Content-Encoding`.", "Send it uncompressed."],
  unsupported_media_type: [
    "The endpoint does not accept this `Content-Type`.",
    "Send a patch as `application/merge-patch+json`, and other bodies as the error says.",
  ],
  unsupported_operation: [
    "The path exists, but not with this method.",
    "See its operations with `strongroom path-help PATH`.",
  ],
  unsupported_path: [
    "No mount or endpoint has this path.",
    "Check the path and the namespace. `strongroom secrets list` and `strongroom auth list` show the mounts.",
  ],
  value_too_large: ["A value, or the result, is larger than its limit.", "Store or request less at once."],
  wrong_share: [
    "The key share belongs to another cluster, or was replaced by a rekey.",
    "Give a current share. Those given before still count.",
  ],
};

/** Maps each error code to the meanings of its subcodes. */
export const SUBCODE_MEANINGS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  check_and_set_mismatch: {
    change_conflict: "A key of a change no longer has the value that its author saw. Read the secrets again.",
  },
  external_error: {
    old_server_failed: "The old server behind a bridge did not answer as needed.",
    provider_busy: "A provider throttles or is unavailable. The status is 503, and `Retry-After` names its pause.",
  },
  invalid_request: {
    approvals_missing: "The held request needs more approvals.",
    cannot_return: "No other restore would make this one possible, as when the name is in use again.",
    extension_not_allowed: "The SSH role does not allow an extension.",
    in_use: "A running program or a link uses the old path of a move. `force` moves the secrets anyway.",
    no_password_login: "An invitation needs a userpass auth method, and there is none at its path.",
    not_counted: "A login has failed without counting towards a lockout, so another try harms no other client.",
    not_in_trash: "The trash has no entry at the path, or none that the token may restore.",
    object_changed: "The object of a held write has changed since it was asked, or since an approver saw it.",
    older_cluster: "The feature waits until all members run the new release.",
    request_done: "The held request has already run.",
    request_refused: "An approver has refused the request.",
    request_withdrawn: "The requester has withdrawn the request.",
    rival_lives:
      "The hold stays, because another cluster with the same history still writes to a store of the backups.",
    rival_undecided: "The hold stays until the next mark of the original cluster is overdue. Repeat the request.",
    root_namespace_only: "The endpoint belongs to the whole cluster, and the request names a namespace.",
    still_deleting: "The leases of a deleted namespace are still being revoked. Its restore works once they are gone.",
    too_many_requests: "Too many requests wait for approval.",
    unknown_holder: "No person or group has the name that a share or a protection gives.",
    unknown_issuer: "No issuer of the PKI mount has signed the certificate.",
    unknown_request: "The namespace has no such request for approval. It may have expired.",
    unknown_snapshot: "No snapshot with this ID is loaded.",
  } satisfies Record<RefusalSubcode, string>,
  permission_denied: {
    approval_required: "The request needs an approval, and was not held for one.",
    denied: "Any other refusal, such as by a policy.",
    hidden_mount: "`sys/internal/ui/mounts` finds no mount that the token may use.",
    invalid_token: "The token is unknown, has ended or is not valid here. A new login may help.",
    no_approver: "A proposer has asked for a write in a folder that has no approver.",
    protected_folder:
      "A protection holds the write, and the token can neither ask for approval nor pass it in an emergency.",
    request_held: "The write has not run, and waits for approval. `wrap_info.accessor` has its ID.",
  },
  unsupported_path: {
    lacking_feature:
      "The path belongs to a feature of Vault that Strongroom lacks. The message says what to use instead.",
    no_mount: "The endpoint exists, but no mount has the path that it is asked about.",
  },
};
