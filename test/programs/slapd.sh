#!/usr/bin/env bash
# OpenLDAP on 127.0.0.1:PORT with the entries of FOLDER/seed.ldif below dc=example,dc=org, and StartTLS with FOLDER/tls.crt and
# tls.key. cn=admin has the password $PASSWORD (parts). cn=strongroom may write everything except ou=protected,
# and each entry its own password.
# Like Active Directory, the server accepts binds with an empty password and limits searches without paging.
. "$(dirname "$0")/lib.sh"
need slapd slapd
need ldapmodify ldap-utils
suffix=dc=example,dc=org
cat >"$dir/slapd.conf" <<CONF
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
TLSCertificateFile $dir/tls.crt
TLSCertificateKeyFile $dir/tls.key
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload memberof
moduleload ppolicy
allow bind_anon_dn
sizelimit size=20 size.prtotal=unlimited
database mdb
dbnosync
directory $dir
suffix $suffix
rootdn cn=admin,$suffix
rootpw $password
overlay memberof
overlay ppolicy
ppolicy_default cn=password-policy,$suffix
access to dn.subtree=ou=protected,$suffix by * read
access to attrs=userPassword by dn=cn=strongroom,$suffix write by self =wx by * auth
access to * by dn=cn=strongroom,$suffix write by * read
CONF
own openldap
as openldap slapadd -f "$dir/slapd.conf" -l "$dir/seed.ldif"
become openldap slapd -d 0 -f "$dir/slapd.conf" -h "ldap://127.0.0.1:$port"
