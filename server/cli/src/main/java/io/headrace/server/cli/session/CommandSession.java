/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.session;

import io.headrace.client.Administration;
import io.headrace.client.HeadraceClient;
import io.headrace.server.cli.text.Console;
import io.headrace.server.cli.text.OutputPrinter;

/** The client, console and printer available to a connected command. */
public record CommandSession(HeadraceClient client, Console console, OutputPrinter printer) {

    public Administration administration() {
        return client.administration();
    }
}
