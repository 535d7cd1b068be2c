/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.formats.ProblemException;
import io.vertx.core.MultiMap;
import io.vertx.ext.web.RoutingContext;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * Reads binary query parameters. A parameter is given as text, or as base64 if its name ends with {@code Base64}, as in
 * {@link TablePage} entries.
 */
final class ByteParameters {
    private static final String BASE64 = "Base64";

    private ByteParameters() {}

    /** Returns the parameter value, or null if it is absent in both forms. */
    static byte @Nullable [] find(RoutingContext context, String name) {
        MultiMap parameters = context.queryParams();
        String text = parameters.get(name);
        String encoded = parameters.get(name + BASE64);
        if (encoded == null) {
            return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
        }
        if (text != null) {
            throw ProblemException.badRequest(name + " and " + name + BASE64 + " cannot be combined");
        }
        try {
            // Accept both alphabets. An unescaped plus sign has been decoded as a space.
            return Base64.getUrlDecoder()
                    .decode(encoded.replace('+', '-').replace(' ', '-').replace('/', '_'));
        } catch (IllegalArgumentException e) {
            throw ProblemException.badField(name + BASE64, "must be valid base64, got \"" + encoded + "\"");
        }
    }

    /** Returns the parameter value, or an empty array if it is absent in both forms. */
    static byte[] get(RoutingContext context, String name) {
        byte[] found = find(context, name);
        return found == null ? new byte[0] : found;
    }
}
