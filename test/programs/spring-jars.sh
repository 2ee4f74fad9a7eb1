#!/usr/bin/env bash
# Installs the dependencies of the manual's example for Spring Boot with Maven, and prints the folder of their jars.
set -- . 0
. "$(dirname "$0")/lib.sh"
pom=$(dirname "$0")/../../docs/examples/spring-boot/pom.xml
name=spring-$(sha256sum <"$pom" | cut -c1-12)

cached "$name" lib maven_jars "$cache/$name" <"$pom"
echo "$cache/$name/lib"
