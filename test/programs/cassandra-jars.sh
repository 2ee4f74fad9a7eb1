#!/usr/bin/env bash
# Installs Cassandra with Maven, and prints the folder of its jars. Debian and conda-forge have no package of it.
set -- . 0
. "$(dirname "$0")/lib.sh"
version=5.0.9

cached "cassandra-$version" lib maven_jars "$cache/cassandra-$version" <<XML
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
echo "$cache/cassandra-$version/lib"
