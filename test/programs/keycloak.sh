#!/usr/bin/env bash
# Keycloak in its development mode on http://127.0.0.1:PORT, with the realm of FOLDER/realm.json. Maven installs it,
# because Debian and conda-forge have no package of it.
. "$(dirname "$0")/lib.sh"
version=26.4.7

cached "keycloak-$version" lib maven_jars "$cache/keycloak-$version" <<XML
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>strongroom.test</groupId>
  <artifactId>keycloak</artifactId>
  <version>0</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.keycloak</groupId>
      <artifactId>keycloak-quarkus-dist</artifactId>
      <version>$version</version>
      <type>tar.gz</type>
      <exclusions>
        <exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
  </dependencies>
</project>
XML

# The server writes into its own folder, so each instance has a copy.
tar -xzf "$cache/keycloak-$version/lib/keycloak-quarkus-dist-$version.tar.gz" -C "$dir" --strip-components=1
mkdir -p "$dir/data/import"
cp "$dir/realm.json" "$dir/data/import/"
own nobody
cd "$dir"
export JAVA_OPTS="-Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData --add-opens=java.base/java.lang=ALL-UNNAMED"
become nobody "$dir/bin/kc.sh" start-dev --import-realm --http-host=127.0.0.1 --http-port="$port" --log-level=warn
