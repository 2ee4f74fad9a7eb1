# Resources that hold keys or secrets. The provider replaces each one if it reads another value than it wrote.
terraform {
  required_providers {
    vault = { source = "hashicorp/vault" }
  }
}

locals {
  public_keys = {
    written = file("ca.pub")
    trimmed = trimspace(file("ca.pub"))
  }
}

resource "vault_mount" "ssh" {
  for_each = local.public_keys
  path     = "ssh-${each.key}"
  type     = "ssh"
}

resource "vault_ssh_secret_backend_ca" "imported" {
  for_each    = local.public_keys
  backend     = vault_mount.ssh[each.key].path
  private_key = file("ca")
  public_key  = each.value
}

resource "vault_mount" "engine" {
  for_each                = toset(["kv", "kv-v2", "generic", "openldap", "pki", "transit"])
  path                    = "Team/${each.key}"
  type                    = each.key
  local                   = true
  seal_wrap               = true
  external_entropy_access = true
}

resource "vault_transit_secret_backend_key" "key" {
  for_each = toset(["aes128-gcm96", "chacha20-poly1305", "ed25519", "ecdsa-p384", "rsa-2048"])
  backend  = vault_mount.engine["transit"].path
  name     = "Key-${each.key}"
  type     = each.key
}

resource "vault_pki_secret_backend_key" "key" {
  for_each = { ec = 384, ed25519 = null, rsa = 2048 }
  backend  = vault_mount.engine["pki"].path
  type     = "internal"
  key_name = "Key-${each.key}"
  key_type = each.key
  key_bits = each.value
}

resource "vault_identity_oidc_key" "key" {
  name = "Shop"
}

resource "vault_identity_oidc_client" "client" {
  name        = "Shop"
  key         = vault_identity_oidc_key.key.name
  client_type = "confidential"
}

resource "vault_auth_backend" "approle" {
  type  = "approle"
  path  = "Team/Machines"
  local = true
}

resource "vault_approle_auth_backend_role" "role" {
  backend   = vault_auth_backend.approle.path
  role_name = "Shop"
}

resource "vault_approle_auth_backend_role_secret_id" "secret" {
  backend   = vault_auth_backend.approle.path
  role_name = vault_approle_auth_backend_role.role.role_name
  cidr_list = ["10.1.2.3/8", "127.0.0.1/32", "2001:DB8::/32"]
  metadata  = jsonencode({ Team = " shop " })
}
