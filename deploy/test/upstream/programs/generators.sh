# Generators of clients from an OpenAPI document, and what their clients need.
version=7.27.0
[ -z "${LATEST:-}" ] || version=RELEASE
from_conda openjdk=21 nodejs=22 python=3.12
from_pypi openapi-python-client==0.29.0 urllib3 python-dateutil
cd "$directory"
mvn --quiet --batch-mode dependency:copy -Dartifact="org.openapitools:openapi-generator-cli:$version" -DoutputDirectory=. -Dmdep.stripVersion
printf '#!/bin/sh\nexec %s/lib/jvm/bin/java -jar %s/openapi-generator-cli.jar "$@"\n' "$directory" "$directory" >bin/openapi-generator-cli
chmod +x bin/openapi-generator-cli
version=5.9.3
[ -z "${LATEST:-}" ] || version=latest
PATH=$directory/bin:$PATH npm install --silent --ignore-scripts --no-audit --no-fund --global --prefix "$directory" "typescript@$version"
