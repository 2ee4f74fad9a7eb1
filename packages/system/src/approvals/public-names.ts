/** The names of the text fields whose values approvers may see. Any other name is taken for that of a secret. */

/** The last words of such names: `bound_issuer` is public, and `client_secret` is not. */
const PUBLIC_WORDS: ReadonlySet<string> = new Set(
  `accessor accessors account accounts add address addresses after algorithm algs alias aliases alive annotations arn
  arns assignments audience audiences authentication before behavior binddn bindings bits bound bucket ca cas cert
  certificate certificates certs chain challenge cidr cidrs claim claims client commitment concern config consistency
  consumer country crl crls csr custodians datacenter default description destination direction dn document domains
  duration email endpoint environment error expiration expiry exported expression extensions filter folder format from
  function glob group groupattr groupdn groupfilter groups header host hostname hosts id identifier identifiers ids
  instance interval ip issuer issuers keep keyid kid labels ldif lease length lengths level list locality locations
  mappings message meta metadata method mode mounts name names namespace namespaces number numbers oids operation
  operations options organization origins ou override pairs part path paths pem perfstandbyok period plugin points
  policies policy prefix principals program project projects provider province pubkeys ranges rate reason ref region
  regions released remove resolver resource result role roles rules sans schedule schema scope scopes script search selector
  serial servers service sets shares signer since skid source specs standbyok statements status subject subsystem
  suffix supported tags tasks template threshold time to topics ttl turn type types units until upndomain uri uris url
  urlalgorithm urlbytes usage user userattr userdn userfilter username users validations variables version versions
  vhosts visibility within zone zones`.split(/\s+/),
);
/** The public names that end in another word. */
const PUBLIC_NAME =
  /(?:^|_)(?:(?:public|pgp|kms|response)_keys?|request_keys|(?:passthrough_request|response|allowed)_headers|header_values?|postal_code|associated_data|push_info)$/;
/** The secrets that end in a public word. */
const SECRET_NAMES: ReadonlySet<string> = new Set(["role_id", "secret_id"]);

export function isPublicName(given: string): boolean {
  const name = given.toLowerCase();
  return PUBLIC_NAME.test(name) || (PUBLIC_WORDS.has(name.split(/[_.-]/).at(-1) ?? "") && !SECRET_NAMES.has(name));
}
