/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.session;

import io.headrace.platform.AtomicFileWriter;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.Console;
import io.headrace.server.settings.EnvVariables;
import io.headrace.server.settings.IoErrorMessages;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Stores named server connections in a properties file. Each context has {@code NAME.controller}, {@code NAME.http} and
 * authentication settings, but no secrets. The {@code current} property names the default context.
 */
public final class ContextStore {
    private static final String CURRENT = "current";
    private static final String CONTROLLER = ".controller";
    private static final String HTTP = ".http";
    private static final String USER = ".user";
    private static final String PASSWORD_FILE = ".password-file";
    private static final String CERTIFICATE = ".certificate";
    private static final String TRUST = ".trust";

    private final Path file;
    private final Map<String, String> environment;

    private ContextStore(Path file, Map<String, String> environment) {
        this.file = file;
        this.environment = environment;
    }

    /** Returns the contexts of the current operating system user. */
    public static ContextStore of(Console console) {
        Map<String, String> environment = console.environment();
        String home = environment.getOrDefault("HOME", System.getProperty("user.home", "."));
        String configuration = environment.getOrDefault("XDG_CONFIG_HOME", home + "/.config");
        return new ContextStore(Path.of(configuration, "headrace", "contexts"), environment);
    }

    /**
     * Resolves the server to connect to. The order of precedence is command line, environment, current context, local
     * server. The HTTP address from the environment is ignored if the command line selects a server.
     */
    public ServerContext resolve(
            @Nullable String controllers, @Nullable String http, @Nullable String context, Identity identity) {
        ServerContext base = base(controllers, context);
        boolean isExplicit = controllers != null || context != null;
        String fallback = isExplicit ? base.http() : environment.getOrDefault(EnvVariables.HTTP, base.http());
        return new ServerContext(
                base.name(),
                base.controllers(),
                http == null ? fallback : http,
                identity.or(Identity.of(environment)).or(base.identity()));
    }

    /**
     * Resolves a context for a command that connects to two servers. Credentials from the environment apply to at most
     * one of them, so they are used only to complete a context with the same user.
     *
     * @throws CommandException if the context does not exist
     */
    public ServerContext resolveForMirror(String name) {
        ServerContext context = get(name);
        Identity configured = context.identity();
        Identity fallback = Identity.of(environment);
        Identity completed =
                configured.or(configured.hasPrincipal() ? fallback : new Identity("", "", "", fallback.trust()));
        return new ServerContext(name, context.controllers(), context.http(), completed);
    }

    private ServerContext base(@Nullable String controllers, @Nullable String context) {
        if (controllers != null) {
            return new ServerContext("", controllers, "", Identity.NONE);
        }
        if (context != null) {
            return get(context);
        }
        String fromEnvironment = environment.get(EnvVariables.CONTROLLER);
        if (fromEnvironment != null) {
            return new ServerContext("", fromEnvironment, "", Identity.NONE);
        }
        String contextName = environment.get(EnvVariables.CONTEXT);
        return contextName != null ? get(contextName) : current().map(this::get).orElse(ServerContext.LOCAL);
    }

    /**
     * Returns the context with the given name.
     *
     * @throws CommandException if the context does not exist
     */
    public ServerContext get(String name) {
        ServerContext context = all().get(name);
        if (context == null) {
            throw CommandException.failed("context " + name + " does not exist"
                    + ErrorAdvisor.suggest(name, List.copyOf(all().keySet()), "headrace context list"));
        }
        return context;
    }

    public SortedMap<String, ServerContext> all() {
        Properties properties = load();
        SortedMap<String, ServerContext> all = new TreeMap<>();
        for (String key : properties.stringPropertyNames()) {
            if (key.endsWith(CONTROLLER)) {
                String name = key.substring(0, key.length() - CONTROLLER.length());
                all.put(
                        name,
                        new ServerContext(
                                name,
                                properties.getProperty(key),
                                properties.getProperty(name + HTTP, ""),
                                new Identity(
                                        properties.getProperty(name + USER, ""),
                                        properties.getProperty(name + PASSWORD_FILE, ""),
                                        properties.getProperty(name + CERTIFICATE, ""),
                                        properties.getProperty(name + TRUST, ""))));
            }
        }
        return all;
    }

    public Optional<String> current() {
        return Optional.ofNullable(load().getProperty(CURRENT));
    }

    /** Adds or updates a context, and makes it the current context if none is set. */
    public void put(ServerContext context) {
        Properties properties = load();
        properties.setProperty(context.name() + CONTROLLER, context.controllers());
        properties.setProperty(context.name() + HTTP, context.http());
        properties.setProperty(context.name() + USER, context.identity().user());
        properties.setProperty(
                context.name() + PASSWORD_FILE, context.identity().passwordFile());
        properties.setProperty(context.name() + CERTIFICATE, context.identity().certificate());
        properties.setProperty(context.name() + TRUST, context.identity().trust());
        properties.putIfAbsent(CURRENT, context.name());
        store(properties);
    }

    public void use(String name) {
        Properties properties = load();
        properties.setProperty(CURRENT, get(name).name());
        store(properties);
    }

    public void remove(String name) {
        ServerContext context = get(name);
        Properties properties = load();
        for (String part : List.of(CONTROLLER, HTTP, USER, PASSWORD_FILE, CERTIFICATE, TRUST)) {
            properties.remove(context.name() + part);
        }
        if (name.equals(properties.getProperty(CURRENT))) {
            properties.remove(CURRENT);
        }
        store(properties);
    }

    private Properties load() {
        Properties properties = new Properties();
        if (Files.exists(file)) {
            try (Reader reader = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
                properties.load(reader);
            } catch (IOException e) {
                throw CommandException.failed("cannot read " + file + ": " + IoErrorMessages.describe(e));
            } catch (IllegalArgumentException e) {
                throw CommandException.failed(file + " is corrupt (" + e.getMessage() + "); fix or delete it");
            }
        }
        return properties;
    }

    /** Replaces the file atomically. */
    private void store(Properties properties) {
        try {
            Files.createDirectories(file.toAbsolutePath().getParent());
            StringWriter text = new StringWriter();
            properties.store(text, "Headrace CLI contexts; see headrace context --help");
            AtomicFileWriter.writePrivate(file, text.toString().getBytes(StandardCharsets.UTF_8), temporary -> {});
        } catch (IOException e) {
            throw CommandException.failed("cannot write " + file + ": " + IoErrorMessages.describe(e));
        }
    }
}
