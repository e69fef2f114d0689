version=26.7.3
[ -z "${LATEST:-}" ] || version=RELEASE
from_conda openjdk=21
cd "$directory"
mvn --quiet --batch-mode dependency:copy -Dartifact="org.keycloak:keycloak-quarkus-dist:$version:tar.gz" \
	-DoutputDirectory=. -Dmdep.stripVersion
mkdir keycloak
tar -xzf keycloak-quarkus-dist.tar.gz -C keycloak --strip-components 1
rm keycloak-quarkus-dist.tar.gz
# Keycloak would look for SSSD on the system's bus.
DBUS_SYSTEM_BUS_ADDRESS=unix:path=$directory/no-bus JAVA_HOME=$directory/lib/jvm keycloak/bin/kc.sh build --db=dev-mem
