/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.session;

import io.headrace.client.HeadraceClient;
import io.headrace.client.StreamName;
import io.headrace.client.TableName;
import io.reactivex.rxjava3.core.Flowable;
import java.util.function.Function;

/**
 * The resource that a command operates on. Used to suggest alternatives if the resource does not exist.
 *
 * @param scope the enclosing scope, or the name itself if the resource is a scope
 * @param name the name as entered by the user
 * @param candidates lists existing resources of the same type, in the same format as {@code name}
 * @param listCommand the command that lists those resources
 */
public record CommandSubject(
        String scope, String name, Function<HeadraceClient, Flowable<String>> candidates, String listCommand) {

    public static CommandSubject scope(String scope) {
        return new CommandSubject(
                scope, scope, client -> client.administration().scopes(), "headrace scope list");
    }

    public static CommandSubject stream(StreamName stream) {
        return new CommandSubject(
                stream.scope(),
                stream.toString(),
                client -> client.administration()
                        .streamsWithPrefix(stream.scope(), "")
                        .map(StreamName::toString),
                "headrace stream list " + stream.scope());
    }

    public static CommandSubject table(TableName table) {
        return new CommandSubject(
                table.scope(),
                table.toString(),
                client -> client.administration().tables(table.scope()).map(TableName::toString),
                "headrace kvt list " + table.scope());
    }

    public static CommandSubject group(GroupName group) {
        return new CommandSubject(
                group.scope(),
                group.toString(),
                client -> client.readerGroups(group.scope()).list().map(name -> group.scope() + "/" + name),
                "headrace reader-group list " + group.scope());
    }
}
