/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import io.grpc.StatusRuntimeException;
import io.pravega.client.ClientConfig;
import io.pravega.client.admin.StreamManager;
import java.net.URI;

/**
 * Creates a scope with the Pravega client, using credentials from system properties or environment variables.
 * Arguments: the controller URI, the trusted certificate file and the scope name.
 */
final class CreateScopeMain {
    private CreateScopeMain() {}

    public static void main(String[] args) {
        ClientConfig config = ClientConfig.builder()
                .controllerURI(URI.create(args[0]))
                .trustStore(args[1])
                .build();
        try (StreamManager streams = StreamManager.create(config)) {
            System.out.println("created " + streams.createScope(args[2]));
        } catch (StatusRuntimeException e) {
            System.out.println("rejected " + e.getStatus().getCode());
        }
    }
}
