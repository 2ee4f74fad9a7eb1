# A configuration with objects that a second apply cannot make again: keys, a rotated password, and secret IDs.
terraform {
  required_providers {
    vault = { source = "hashicorp/vault" }
  }
}

variable "postgres_url" { type = string }

resource "vault_mount" "engine" {
  for_each = toset(["pki", "transit", "database", "kv-v2"])
  path     = each.key
  type     = each.key
}

resource "vault_pki_secret_backend_root_cert" "ca" {
  backend     = vault_mount.engine["pki"].path
  type        = "internal"
  common_name = "Shop CA"
  key_type    = "ec"
  key_bits    = 256
  ttl         = "86400"
}

resource "vault_pki_secret_backend_role" "web" {
  backend          = vault_pki_secret_backend_root_cert.ca.backend
  name             = "web"
  allowed_domains  = ["shop.example"]
  allow_subdomains = true
  key_type         = "ec"
  key_bits         = 256
}

resource "vault_transit_secret_backend_key" "orders" {
  backend          = vault_mount.engine["transit"].path
  name             = "orders"
  deletion_allowed = true
}

resource "vault_database_secret_backend_connection" "main" {
  backend       = vault_mount.engine["database"].path
  name          = "main"
  allowed_roles = ["shop"]
  postgresql {
    connection_url = var.postgres_url
    username       = "admin"
    password       = "first"
  }
}

resource "vault_database_secret_backend_role" "shop" {
  backend             = vault_mount.engine["database"].path
  name                = "shop"
  db_name             = vault_database_secret_backend_connection.main.name
  creation_statements = ["CREATE ROLE \"{{name}}\" LOGIN PASSWORD '{{password}}'"]
}

resource "vault_kv_secret_v2" "db" {
  mount     = vault_mount.engine["kv-v2"].path
  name      = "db"
  data_json = jsonencode({ password = "first" })
}

resource "vault_policy" "shop" {
  name   = "shop"
  policy = "path \"kv-v2/data/*\" { capabilities = [\"read\"] }"
}

resource "vault_identity_entity" "ann" {
  name = "ann"
}

resource "vault_identity_group" "devs" {
  name                       = "devs"
  policies                   = [vault_policy.shop.name]
  external_member_entity_ids = true
}

resource "vault_identity_group_member_entity_ids" "devs" {
  group_id          = vault_identity_group.devs.id
  member_entity_ids = [vault_identity_entity.ann.id]
  exclusive         = false
}

resource "vault_auth_backend" "apps" {
  type = "approle"
  path = "apps"
}

resource "vault_approle_auth_backend_role" "app" {
  for_each       = toset(["inside", "outside"])
  backend        = vault_auth_backend.apps.path
  role_name      = each.key
  token_policies = [vault_policy.shop.name]
}

resource "vault_approle_auth_backend_role_secret_id" "inside" {
  backend   = vault_auth_backend.apps.path
  role_name = vault_approle_auth_backend_role.app["inside"].role_name
}
