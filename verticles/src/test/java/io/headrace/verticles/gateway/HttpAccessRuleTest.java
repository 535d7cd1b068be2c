/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import static io.headrace.security.Permission.read;
import static io.headrace.security.Permission.update;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.security.Permission;
import io.headrace.security.Resource;
import io.vertx.core.http.HttpMethod;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HttpAccessRuleTest {
    private static void assertRequires(HttpMethod method, String path, Permission permission) {
        assertThat(HttpAccessRule.of(method, path))
                .as("%s %s", method, path)
                .isEqualTo(new HttpAccessRule(false, permission));
    }

    @Test
    void requiresPermissionOnTargetResource() {
        Resource stream = Resource.stream("plant", "raw");
        assertRequires(HttpMethod.GET, "/v1/scopes/plant/streams/raw/events", read(stream));
        assertRequires(HttpMethod.GET, "/v1/scopes/plant/streams/raw/transactions", read(stream));
        assertRequires(HttpMethod.DELETE, "/v1/scopes/plant/streams/raw/transactions/1", update(stream));
        assertRequires(HttpMethod.POST, "/v1/scopes/plant/streams/raw/truncate", update(stream));
        assertRequires(HttpMethod.POST, "/v1/scopes/plant/streams/raw/scale", update(stream));
        assertRequires(HttpMethod.POST, "/v1/scopes/plant/readergroups", update(Resource.scope("plant")));
        assertRequires(
                HttpMethod.POST, "/v1/scopes/plant/readergroups/g/reset", update(Resource.readerGroup("plant", "g")));
        assertRequires(HttpMethod.GET, "/v1/scopes/plant/streams/_MARKraw/events", read(stream));
        assertRequires(
                HttpMethod.POST, "/v1/scopes/plant/streams/_RGg/events", update(Resource.readerGroup("plant", "g")));
        assertRequires(HttpMethod.POST, "/v1/scopes", update(Resource.ROOT));
        assertRequires(HttpMethod.GET, "/health", read(Resource.ROOT));
    }

    @Test
    void restrictsAdminEndpointsToAdministrators() {
        for (String path : List.of("/v1/accounts", "/v1/accounts/anna/password", "/v1/accounts/anna/permissions")) {
            assertRequires(HttpMethod.GET, path, update(Resource.ACCOUNTS));
            assertRequires(HttpMethod.PUT, path, update(Resource.ACCOUNTS));
        }
        for (String path :
                List.of("/v1/nodes/node-1", "/v1/integrity/skip", "/v1/integrity/segments-0/damage", "/v1/doctor")) {
            assertRequires(HttpMethod.GET, path, update(Resource.ROOT));
            assertRequires(HttpMethod.PUT, path, update(Resource.ROOT));
        }
    }
}
