/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.settings;

import io.headrace.codecs.node.Endpoint;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An entry of {@link Settings#MEMBERS}: a machine that runs a ZooKeeper server.
 *
 * @param clientPort the port for nodes, bookies and commands
 * @param quorumPort the port on which a leader replicates to its followers
 */
public record EnsembleMember(String host, int clientPort, int quorumPort, int electionPort) {
    static final int MAX_MEMBERS = 7;

    private static final Pattern TEXT =
            Pattern.compile("([A-Za-z0-9._-]+|\\[[0-9A-Fa-f:.]+])(?::([0-9]{1,5}):([0-9]{1,5}):([0-9]{1,5}))?");

    /** Returns the entry of a ZooKeeper connect string. */
    public String clientAddress() {
        return new Endpoint(host, clientPort).toString();
    }

    /** Returns the address in ZooKeeper's format for its servers, {@code host:port:port}. */
    public String peerAddress() {
        return new Endpoint(host, quorumPort) + ":" + electionPort;
    }

    /** Returns the ZooKeeper connect string for the given members. */
    public static String connectString(List<EnsembleMember> members) {
        return members.stream().map(EnsembleMember::clientAddress).collect(Collectors.joining(","));
    }

    static List<EnsembleMember> parseList(String text) {
        if (text.isEmpty()) {
            return List.of();
        }
        List<EnsembleMember> members =
                Stream.of(text.split(",", -1)).map(EnsembleMember::parse).toList();
        if (members.size() % 2 == 0 || members.size() > MAX_MEMBERS) {
            throw new IllegalArgumentException("a majority of the members must be running, so list three or five, got "
                    + members.size() + "; further machines join without being listed");
        }
        if (members.stream().map(EnsembleMember::clientAddress).distinct().count() < members.size()) {
            throw new IllegalArgumentException("a member is listed twice");
        }
        return members;
    }

    private static EnsembleMember parse(String text) {
        Matcher matcher = TEXT.matcher(text.strip());
        if (!matcher.matches()) {
            throw new IllegalArgumentException("invalid member \"" + text + "\"");
        }
        String host = matcher.group(1).replaceAll("[\\[\\]]", "");
        return matcher.group(2) == null
                ? new EnsembleMember(host, 2181, 2888, 3888)
                : new EnsembleMember(host, port(matcher.group(2)), port(matcher.group(3)), port(matcher.group(4)));
    }

    private static int port(String text) {
        int port = Integer.parseInt(text);
        if (port < 1 || port > 65_535) {
            throw new IllegalArgumentException("a port must be from 1 to 65535, got " + port);
        }
        return port;
    }
}
