#!/usr/bin/env bash
# FreeRADIUS on 127.0.0.1:PORT (UDP) with the users of FOLDER/users and the shared secret $PASSWORD (parts). Requests need a
# Message-Authenticator.
. "$(dirname "$0")/lib.sh"
need freeradius freeradius
need radclient freeradius-utils
cat >"$dir/radiusd.conf" <<CONF
libdir = /usr/lib/freeradius
logdir = $dir
run_dir = $dir
security {
  reject_delay = 0
}
client nodes {
  ipaddr = 127.0.0.1
  secret = $password
  require_message_authenticator = yes
}
modules {
  files {
    filename = $dir/users
  }
  pap {
  }
}
server default {
  listen {
    type = auth
    ipaddr = 127.0.0.1
    port = $port
  }
  authorize {
    files
    pap
  }
  authenticate {
    pap
  }
}
CONF
own freerad
become freerad freeradius -s -l stdout -d "$dir" -n radiusd >&2
