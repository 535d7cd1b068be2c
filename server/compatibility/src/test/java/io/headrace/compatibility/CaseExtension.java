/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Injects a {@link Client} for the shared server, or a dedicated {@link Server}, and closes it after the test. Skips
 * tests that cover pending cases.
 */
public final class CaseExtension implements ParameterResolver, AfterEachCallback, ExecutionCondition {
    static final String PENDING_PREFIX = "pending: ";

    private static final Namespace NAMESPACE = Namespace.create(CaseExtension.class);
    private static final boolean RUN_PENDING = System.getProperty("compat.all") != null;

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        Optional<Case> tested = context.getTestMethod().map(method -> method.getAnnotation(Case.class));
        if (tested.isEmpty()) {
            return ConditionEvaluationResult.enabled("not a conformance case");
        }
        if (tested.get().durable() && !Server.isHeadrace()) {
            return ConditionEvaluationResult.disabled("the reference server loses its data on restart");
        }
        Set<String> missing = new TreeSet<>(Arrays.asList(tested.get().value()));
        missing.retainAll(CaseCatalog.pending());
        return missing.isEmpty() || RUN_PENDING
                ? ConditionEvaluationResult.enabled("expected to pass")
                : ConditionEvaluationResult.disabled(PENDING_PREFIX + String.join(", ", missing));
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == Client.class || type == Server.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        if (parameter.getParameter().getType() == Server.class) {
            return resources(context).server(context.getRequiredTestMethod().getName());
        }
        return resources(context).client(sharedServer(context));
    }

    @Override
    public void afterEach(ExtensionContext context) {
        resources(context).close();
    }

    /** Returns the shared server. Replaces it after a crash so that one test cannot fail all later ones. */
    private static Server sharedServer(ExtensionContext context) {
        Store store = context.getRoot().getStore(NAMESPACE);
        SharedServer shared = store.getOrComputeIfAbsent(SharedServer.class);
        return shared.server();
    }

    private static TestResources resources(ExtensionContext context) {
        return context.getStore(NAMESPACE).getOrComputeIfAbsent(TestResources.class);
    }

    /** Holds the shared server for the whole test run. JUnit closes it with the root store. */
    static final class SharedServer implements AutoCloseable {
        private Server server = Server.start("shared");

        synchronized Server server() {
            if (!server.isAlive()) {
                server.close();
                server = Server.start("shared-after-crash");
            }
            return server;
        }

        @Override
        public synchronized void close() {
            server.close();
        }
    }

    /** The resources opened for one test. */
    static final class TestResources implements AutoCloseable {
        private Optional<Client> client = Optional.empty();
        private Optional<Server> server = Optional.empty();

        Client client(Server target) {
            Client created = new Client(target);
            client = Optional.of(created);
            return created;
        }

        Server server(String name) {
            Server started = Server.start(name);
            server = Optional.of(started);
            return started;
        }

        @Override
        public void close() {
            client.ifPresent(Client::close);
            client = Optional.empty();
            server.ifPresent(Server::close);
            server = Optional.empty();
        }
    }
}
