#!/usr/bin/env bash
# Vert.x JSON Schema: a property with an invalid value is reported as unknown.
#
# Expected: with {"properties": {"name": {"type": "string"}}, "additionalProperties": false}, {"name": 5} fails only the type
#   check.
# Actual: the last error also reports "name" as an additional property.
# Impact: vertx-openapi returns only the last error, so with a strict contract an out-of-range number looks like a misspelled
#   property.
set -euo pipefail

version=5.0.7
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-json-schema</artifactId><version>$version</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib
cat >Finding.java <<'JAVA'
import io.vertx.core.json.JsonObject;
import io.vertx.json.schema.Draft;
import io.vertx.json.schema.JsonSchema;
import io.vertx.json.schema.JsonSchemaOptions;
import io.vertx.json.schema.OutputFormat;
import io.vertx.json.schema.OutputUnit;
import io.vertx.json.schema.Validator;

public class Finding {
    public static void main(String[] args) {
        String open = "{\"type\": \"object\", \"properties\": {\"name\": {\"type\": \"string\"}}}";
        JsonObject strict = new JsonObject(open).put("additionalProperties", false);
        String whenOpen = lastError(new JsonObject(open));
        String whenStrict = lastError(strict);
        System.out.println("additionalProperties unset: " + whenOpen);
        System.out.println("additionalProperties false: " + whenStrict);
        boolean reproduced = whenOpen.contains("Expected string") && whenStrict.contains("additional properties");
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    static String lastError(JsonObject schema) {
        JsonSchemaOptions options = new JsonSchemaOptions()
                .setBaseUri("https://example.com")
                .setDraft(Draft.DRAFT202012)
                .setOutputFormat(OutputFormat.Basic);
        OutputUnit result =
                Validator.create(JsonSchema.of(schema), options).validate(new JsonObject().put("name", 5));
        return result.getErrors().get(result.getErrors().size() - 1).getError();
    }
}
JAVA
echo "Vert.x JSON Schema $version"
timeout 60 java -cp 'lib/*' Finding.java
