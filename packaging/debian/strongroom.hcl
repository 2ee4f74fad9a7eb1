# A node that only this machine can reach. For a cluster, change the addresses to ones that the other nodes can reach.
api_addr     = "https://127.0.0.1:8200"
cluster_addr = "127.0.0.1:8201"

# Serves the web console at /ui/, and the manual at /ui/docs/.
ui = true

storage "raft" {
  path    = "/var/lib/strongroom"
  node_id = "node-0"
}

listener "tcp" {
  address         = "127.0.0.1:8200"
  cluster_address = "127.0.0.1:8201"
}

grpc_listener "tcp" {
  address = "127.0.0.1:8202"
}
