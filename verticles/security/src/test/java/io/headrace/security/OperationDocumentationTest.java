/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Generates the documented permission table. Run with {@code -Dheadrace.updateDocs=true} to rewrite it. */
final class OperationDocumentationTest {
    private static final Path PAGE = Path.of("../../docs/operations/security.md");
    private static final String HEADER = "| Operation | Required permission | Audited as |\n|---|---|---|\n";
    private static final Resource GROUP_STREAM = Resource.stream("s", "input");
    private static final Map<Resource, String> NAMES = Map.of(
            Resource.scope("s"),
            "the scope",
            Resource.stream("s", "x"),
            "the stream",
            Resource.readerGroup("s", "x"),
            "the group",
            Resource.table("s", "x"),
            "the table",
            GROUP_STREAM,
            "its streams");

    @Test
    void documentsEnforcedPermissions() throws IOException {
        String table = Arrays.stream(Operation.values())
                .map(OperationDocumentationTest::row)
                .collect(Collectors.joining("", HEADER, "\n"));
        if (Boolean.getBoolean("headrace.updateDocs")) {
            String page = Files.readString(PAGE);
            int start = page.indexOf(HEADER);
            Files.writeString(PAGE, page.substring(0, start) + table + page.substring(page.indexOf("\n\n", start) + 2));
        }
        assertThat(Files.readString(PAGE))
                .as("regenerate the table with -Dheadrace.updateDocs=true")
                .contains(table);
    }

    private static String row(Operation operation) {
        String required = switch (operation.rule()) {
            case PUBLIC -> "none; no credentials";
            case AUTHENTICATED -> "none";
            case CLUSTER -> "reserved for cluster processes";
            case ANY_SEGMENT_ACCESS -> permissions(operation) + " or table, or `APPEND` on the stream";
            case READ_OR_APPEND -> permissions(operation).replace(" on the stream, ", " or ");
            default -> permissions(operation);
        };
        return "| %s | %s | %s |\n"
                .formatted(
                        operation.description(),
                        required,
                        operation.isAudited() ? "`" + operation.auditName() + "`" : "");
    }

    private static String permissions(Operation operation) {
        Action action = operation == Operation.CREATE_GROUP_STREAM
                ? operation.on("s", "_RGx")
                : operation.on("s", "x").withStreams(List.of(GROUP_STREAM));
        return new Authorizer(AccessService.OPEN, denial -> {})
                .requiredPermissions(action).stream()
                        .map(permission -> "`" + permission.level() + "` on "
                                + NAMES.getOrDefault(permission.resource(), "`" + permission.resource() + "`"))
                        .collect(Collectors.joining(", "));
    }
}
