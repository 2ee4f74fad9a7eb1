#!/usr/bin/env bash
# Installs Cassandra with Maven, and prints the folder of its jars. Debian and conda-forge have no package of it.
set -- . 0
. "$(dirname "$0")/lib.sh"
version=5.0.9
need java openjdk-17-jre-headless

install_jars() {
  need mvn maven
  mkdir -p "$1"
  cat >"$1/pom.xml" <<XML
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>strongroom.test</groupId>
  <artifactId>cassandra</artifactId>
  <version>0</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.apache.cassandra</groupId>
      <artifactId>cassandra-all</artifactId>
      <version>$version</version>
    </dependency>
  </dependencies>
</project>
XML
  MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC ${MAVEN_OPTS:-}" \
    mvn --quiet --batch-mode --file "$1/pom.xml" dependency:copy-dependencies -DoutputDirectory="$1/lib"
}

cached "cassandra-$version" lib install_jars "$cache/cassandra-$version"
echo "$cache/cassandra-$version/lib"
