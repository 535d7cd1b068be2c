/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.session;

import io.headrace.client.HeadraceClient;
import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.OverloadedException;
import io.headrace.client.ProtocolException;
import io.headrace.client.SealedException;
import io.headrace.client.TruncatedException;
import io.headrace.client.UnavailableException;
import io.headrace.codecs.wire.MirroredNotice;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.settings.NameSuggester;
import io.reactivex.rxjava3.core.Flowable;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Translates client exceptions into CLI errors that suggest a remedy. */
public final class ErrorAdvisor {
    private static final int MAX_NAMES = 10_000;
    private static final long LIST_TIMEOUT_SECONDS = 5;

    private ErrorAdvisor() {}

    /**
     * Returns the user-facing error for a failure.
     *
     * @param subject the resource that the command operated on, or null if there is none
     */
    public static CommandException translate(
            HeadraceException cause, HeadraceClient client, @Nullable CommandSubject subject) {
        if (cause instanceof NotFoundException && subject != null) {
            return notFound(cause, client, subject);
        }
        return CommandException.failed(cause.getMessage() + remedyFor(cause));
    }

    private static String remedyFor(HeadraceException cause) {
        if (MirroredNotice.isIn(cause.getMessage())) {
            return "; write to the mirror's source, or cut over with: headrace mirror release";
        }
        if (cause instanceof UnavailableException) {
            return "; retry, increase --timeout, or diagnose with: headrace doctor --controller HOST:PORT";
        }
        if (cause instanceof OverloadedException) {
            return "; reduce the load and retry";
        }
        if (cause instanceof SealedException) {
            return "; a sealed stream is read-only and cannot be truncated manually; write to another stream"
                    + " or delete this one";
        }
        if (cause instanceof TruncatedException) {
            return "; use --from earliest to read the remaining events";
        }
        return cause instanceof ProtocolException ? "; check that the server is Headrace or Pravega 0.13" : "";
    }

    private static CommandException notFound(HeadraceException cause, HeadraceClient client, CommandSubject subject) {
        if (!client.administration()
                .scopeExists(subject.scope())
                .onErrorReturnItem(true)
                .blockingGet()) {
            CommandSubject scope = CommandSubject.scope(subject.scope());
            return CommandException.failed("scope " + subject.scope() + " does not exist"
                    + suggest(subject.scope(), listNames(client, scope), scope.listCommand())
                    + ", or create it with: headrace scope create " + subject.scope());
        }
        List<String> names = listNames(client, subject);
        // The subject may exist while a related resource, such as a transaction, is missing.
        boolean exists = names.contains(subject.name());
        return CommandException.failed(
                cause.getMessage() + (exists ? "" : suggest(subject.name(), names, subject.listCommand())));
    }

    /** Returns an error for a missing resource that suggests a similar name. */
    public static CommandException missingResource(String kind, HeadraceClient client, CommandSubject subject) {
        return notFound(new NotFoundException(kind + " " + subject.name() + " does not exist"), client, subject);
    }

    private static List<String> listNames(HeadraceClient client, CommandSubject subject) {
        return subject.candidates()
                .apply(client)
                .take(MAX_NAMES)
                .timeout(LIST_TIMEOUT_SECONDS, TimeUnit.SECONDS, Flowable.empty())
                .onErrorComplete()
                .toList()
                .blockingGet();
    }

    /**
     * Returns a hint for an unknown name: the closest match, if any, and how to list all names.
     *
     * @param listCommand the command that lists all names
     */
    static String suggest(String typed, List<String> names, String listCommand) {
        return NameSuggester.closest(typed, names)
                .map(name -> "; did you mean " + name + "? See " + listCommand)
                .orElse("; see " + listCommand);
    }
}
