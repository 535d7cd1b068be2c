/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import io.headrace.codecs.node.NodeLimits;
import io.headrace.server.StartException;
import io.headrace.server.settings.EnsembleMember;
import io.headrace.server.settings.Settings;
import io.headrace.server.settings.Settings.Role;
import io.headrace.server.settings.SettingsException;
import io.headrace.server.storage.NodeFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * What one cluster process runs, under which address and in which directories. Every machine has the same settings, and
 * finds its own entry in {@link Settings#MEMBERS}.
 *
 * @param settings the given settings, with this machine's address and name as defaults
 * @param memberId the position of this machine in the members, from 1, or 0 if it is not listed
 */
public record ProcessLayout(Settings settings, Set<Role> roles, int memberId) {
    /** The file that marks the directory of each role. */
    private static final Map<Role, String> MARKERS =
            Map.of(Role.ZOOKEEPER, "myid", Role.BOOKIE, "bookie-name", Role.NODE, NodeFile.NAME);

    /**
     * Resolves the layout. Blocks for name lookups, and writes nothing.
     *
     * @throws SettingsException if the settings contradict each other
     * @throws StartException if they do not fit this machine or its data directory
     */
    public static ProcessLayout of(Settings settings) {
        List<EnsembleMember> members = settings.get(Settings.MEMBERS);
        if (members.isEmpty() == settings.get(Settings.ZOOKEEPER).isEmpty()) {
            throw new SettingsException(
                    members.isEmpty()
                            ? "a cluster requires --members HOST,... or --zookeeper HOST:PORT,...; to run a single"
                                    + " server, use headrace standalone"
                            : "members and zookeeper are both set; remove zookeeper, unless the ensemble is external");
        }
        int id = settings.get(Settings.MEMBER_ID).orElseGet(() -> findMemberId(settings));
        if (id > members.size()) {
            throw new SettingsException(
                    "member-id is " + id + ", but members has " + members.size() + " entries; correct one of them");
        }
        Set<Role> roles = settings.get(Settings.ROLES);
        if (roles.isEmpty()) {
            roles = EnumSet.range(members.isEmpty() ? Role.NODE : id == 0 ? Role.BOOKIE : Role.ZOOKEEPER, Role.NODE);
        }
        ProcessLayout layout = new ProcessLayout(members.isEmpty() ? settings : withAddress(settings, id), roles, id);
        layout.verify();
        return layout;
    }

    private static int findMemberId(Settings settings) {
        List<EnsembleMember> members = settings.get(Settings.MEMBERS);
        String advertised = settings.get(Settings.ADVERTISED_HOST).orElse("");
        List<EnsembleMember> own = members.stream()
                .filter(member -> member.host().equalsIgnoreCase(advertised))
                .toList();
        if (own.isEmpty()) {
            own = members.stream()
                    .filter(member -> resolve(member.host())
                            .map(address -> hasSpecificHost(settings)
                                    ? address.equals(settings.get(Settings.HOST))
                                    : isLocal(address))
                            .orElse(false))
                    .toList();
        }
        if (own.size() > 1) {
            throw new SettingsException("several members are on this machine (" + EnsembleMember.connectString(own)
                    + "); select one with --member-id");
        }
        return own.isEmpty() ? 0 : members.indexOf(own.get(0)) + 1;
    }

    private static boolean hasSpecificHost(Settings settings) {
        return !settings.isDefault(Settings.HOST)
                && !settings.get(Settings.HOST).isAnyLocalAddress();
    }

    private static Settings withAddress(Settings settings, int id) {
        List<EnsembleMember> members = settings.get(Settings.MEMBERS);
        InetAddress address;
        String name;
        if (id > 0) {
            address = addressOf(members, id);
            name = members.get(id - 1).host();
        } else {
            address = hasSpecificHost(settings) ? settings.get(Settings.HOST) : routeTo(members);
            name = nameOf(address);
        }
        Settings result =
                settings.isDefault(Settings.HOST) ? settings.with(Settings.HOST, address.getHostAddress()) : settings;
        return result.get(Settings.ADVERTISED_HOST).isEmpty() ? result.with(Settings.ADVERTISED_HOST, name) : result;
    }

    private static InetAddress addressOf(List<EnsembleMember> members, int id) {
        String host = members.get(id - 1).host();
        InetAddress address = resolve(host)
                .orElseThrow(() -> new StartException(
                        "this machine is member " + host + ", but cannot resolve that name: check DNS or /etc/hosts"));
        if (address.isLoopbackAddress()
                && members.stream()
                        .flatMap(member -> resolve(member.host()).stream())
                        .anyMatch(other -> !other.isLoopbackAddress())) {
            throw new StartException(host + " resolves to " + address.getHostAddress() + " on this machine, which the"
                    + " other members cannot reach: map it to the machine's network address in /etc/hosts");
        }
        return address;
    }

    /** Returns the local address from which this machine reaches the members. Sends no packet. */
    private static InetAddress routeTo(List<EnsembleMember> members) {
        String problem = "no name resolves";
        for (EnsembleMember member : members) {
            try (DatagramSocket socket = new DatagramSocket()) {
                socket.connect(InetAddress.getByName(member.host()), member.clientPort());
                return socket.getLocalAddress();
            } catch (IOException | UncheckedIOException e) {
                problem = String.valueOf(e.getMessage());
            }
        }
        throw new StartException("cannot reach any of the members " + EnsembleMember.connectString(members) + " ("
                + problem + "): correct --members, or check DNS");
    }

    /** Prefers the machine's host name, because certificates usually list it. */
    private static String nameOf(InetAddress address) {
        try {
            InetAddress named = InetAddress.getLocalHost();
            return named.equals(address) && !address.isLoopbackAddress()
                    ? named.getHostName()
                    : address.getHostAddress();
        } catch (UnknownHostException e) {
            return address.getHostAddress();
        }
    }

    private static Optional<InetAddress> resolve(String host) {
        try {
            return Optional.of(InetAddress.getByName(host));
        } catch (UnknownHostException e) {
            return Optional.empty();
        }
    }

    /** Does not try to bind the address, which succeeds for any address with {@code ip_nonlocal_bind}. */
    private static boolean isLocal(InetAddress address) {
        try {
            return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException e) {
            throw new StartException("cannot list the network interfaces (" + e.getMessage() + "): set --member-id", e);
        }
    }

    private void verify() {
        Path data = settings.get(Settings.DATA);
        if (memberId == 0 && roles.contains(Role.ZOOKEEPER)) {
            throw new SettingsException("roles contains zookeeper, but this machine is not in members ("
                    + settings.text(Settings.MEMBERS) + "); correct --members, or set --member-id");
        }
        if (memberId == 0 && !members().isEmpty() && isUsed(data.resolve(Role.ZOOKEEPER.text()), Role.ZOOKEEPER)) {
            throw new StartException(data + " belongs to a member, but this machine is not in members ("
                    + settings.text(Settings.MEMBERS) + "): if it is a clone, start it with an empty directory;"
                    + " otherwise make the member's name resolve to this machine");
        }
        for (Role role : Role.values()) {
            if (isUsed(data, role) && !roles.equals(Set.of(role))) {
                throw new StartException(data + " is the directory of a single " + role.text() + ": move it to "
                        + "the subdirectory " + role.text() + " of a new --data, or set --roles " + role.text());
            }
        }
    }

    private static boolean isUsed(Path directory, Role role) {
        return Files.exists(directory.resolve(marker(role)));
    }

    /** Returns the name of a file that every used directory of a role contains. */
    public static String marker(Role role) {
        return Objects.requireNonNull(MARKERS.get(role));
    }

    public List<EnsembleMember> members() {
        return settings.get(Settings.MEMBERS);
    }

    /** Returns the address of this machine's entry in the members, which it must have. */
    public InetAddress memberAddress() {
        return addressOf(members(), memberId);
    }

    /** Returns a role's subdirectory of the data directory. Version 0.4.0 gave each role a data directory of its own. */
    public Path directory(Role role) {
        Path data = settings.get(Settings.DATA);
        return isUsed(data, role) ? data : data.resolve(role.text());
    }

    /** Returns the settings for the node. A new node is named after its machine, unless it may share it. */
    public Settings nodeSettings() {
        Path directory = directory(Role.NODE);
        String host = settings.text(Settings.ADVERTISED_HOST);
        boolean takesHostName = !members().isEmpty()
                && settings.get(Settings.NODE).isEmpty()
                && settings.get(Settings.MEMBER_ID).isEmpty()
                && !isUsed(directory, Role.NODE)
                && NodeLimits.isValidId(host);
        return (takesHostName ? settings.with(Settings.NODE, host) : settings)
                .with(Settings.DATA, directory.toString());
    }

    /** Returns the number of bookies that a new cluster will have, as far as this process can tell. */
    public int plannedBookies() {
        return roles.containsAll(Set.of(Role.ZOOKEEPER, Role.BOOKIE))
                ? members().size()
                : 0;
    }
}
