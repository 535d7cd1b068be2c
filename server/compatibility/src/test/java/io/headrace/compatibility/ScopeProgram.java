/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import io.grpc.StatusRuntimeException;
import io.pravega.client.ClientConfig;
import io.pravega.client.admin.StreamManager;
import java.net.URI;

/**
 * A program of the published client that creates a scope, with the credentials that it finds in its surroundings. Arguments: the
 * controller, a file with the certificate that it trusts, and the scope.
 */
final class ScopeProgram {
    private ScopeProgram() {}

    public static void main(String[] args) {
        ClientConfig config = ClientConfig.builder()
                .controllerURI(URI.create(args[0]))
                .trustStore(args[1])
                .build();
        try (StreamManager streams = StreamManager.create(config)) {
            System.out.println("created " + streams.createScope(args[2]));
        } catch (StatusRuntimeException e) {
            System.out.println("refused " + e.getStatus().getCode());
        }
    }
}
