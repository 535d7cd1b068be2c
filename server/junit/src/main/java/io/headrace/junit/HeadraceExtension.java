/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.junit;

import io.headrace.client.HeadraceClient;
import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Provides tests with an {@link EmbeddedServer}. The server starts when a parameter first needs it, is shared by all
 * tests of a top-level class, including its nested classes, and stops after the last of them.
 *
 * <p>Test methods, lifecycle methods and constructors can declare these parameters:
 *
 * <ul>
 *   <li>{@code @ControllerUri URI}: the controller address;
 *   <li>{@link HeadraceClient}: a client with default options. A test shares it with its {@code @BeforeEach} and
 *       {@code @AfterEach} methods, after which it is closed. The client of a {@code @BeforeAll} method or a
 *       constructor lasts as long as the class;
 *   <li>{@link EmbeddedServer}: the server itself.
 * </ul>
 *
 * <p>Register the extension with {@code @ExtendWith(HeadraceExtension.class)}, or use {@link #withSettings}.
 * Thread-safe.
 */
public final class HeadraceExtension implements ParameterResolver {
    private static final Namespace NAMESPACE = Namespace.create(HeadraceExtension.class);

    private final Map<String, String> settings;

    /** Creates an extension whose server has the default settings. */
    public HeadraceExtension() {
        this(Map.of());
    }

    private HeadraceExtension(Map<String, String> settings) {
        this.settings = Map.copyOf(settings);
    }

    /**
     * Creates an extension for a static {@code @RegisterExtension} field.
     *
     * @param settings server settings by name; see {@link EmbeddedServer#start}
     */
    public static HeadraceExtension withSettings(Map<String, String> settings) {
        return new HeadraceExtension(settings);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == EmbeddedServer.class
                || type == HeadraceClient.class
                || parameter.isAnnotated(ControllerUri.class);
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        if (parameter.isAnnotated(ControllerUri.class)) {
            if (type != URI.class) {
                throw new ParameterResolutionException(
                        "a @ControllerUri parameter must have the type java.net.URI, got " + type.getName());
            }
            return server(context).controller();
        }
        return type == EmbeddedServer.class ? server(context) : client(context);
    }

    private AutoCloseable client(ExtensionContext context) {
        URI controller = server(context).controller();
        // Stores inherit their parents' entries, so each context needs its own key.
        return context.getStore(NAMESPACE)
                .getOrComputeIfAbsent(
                        context.getUniqueId(), key -> new Resource(HeadraceClient.connect(controller)), Resource.class)
                .value();
    }

    private EmbeddedServer server(ExtensionContext context) {
        ExtensionContext parent = context.getParent().orElseThrow();
        if (parent.getTestClass().isPresent()) {
            return server(parent);
        }
        return (EmbeddedServer) context.getStore(NAMESPACE)
                .getOrComputeIfAbsent(settings, key -> new Resource(EmbeddedServer.start(settings)), Resource.class)
                .value();
    }

    /** A value that JUnit closes with its context. Versions before 5.13 do not close an {@link AutoCloseable}. */
    @SuppressWarnings({"deprecation", "try"})
    private record Resource(AutoCloseable value) implements AutoCloseable, ExtensionContext.Store.CloseableResource {
        @Override
        public void close() throws Exception {
            value.close();
        }
    }
}
