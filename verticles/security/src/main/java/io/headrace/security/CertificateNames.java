/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The hosts that a certificate is for, as clients compare them (RFC 6125, section 6.4). This only tells operators what clients will
 * find: it admits nobody.
 *
 * @param hosts names, in which the first label may be {@code *}
 * @param addresses IP addresses
 */
public record CertificateNames(List<String> hosts, List<String> addresses) {
    private static final Pattern ADDRESS = Pattern.compile("[0-9]+(\\.[0-9]+){3}|[0-9a-fA-F:]*:[0-9a-fA-F:.]*");

    // Kinds of alternative names: RFC 5280, section 4.2.1.6.
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;

    public CertificateNames {
        hosts = List.copyOf(hosts);
        addresses = List.copyOf(addresses);
    }

    /** Its alternative names; the common name counts only if no host name is among these. */
    public static CertificateNames of(X509Certificate certificate) {
        List<String> hosts = alternatives(certificate, DNS_NAME);
        String common = Certificates.userOf(certificate);
        return new CertificateNames(
                hosts.isEmpty() && common != null ? List.of(common) : hosts, alternatives(certificate, IP_ADDRESS));
    }

    private static List<String> alternatives(X509Certificate certificate, int kind) {
        try {
            Collection<List<?>> all = certificate.getSubjectAlternativeNames();
            return all == null
                    ? List.of()
                    : all.stream()
                            .filter(name -> name.get(0).equals(kind))
                            .map(name -> (String) name.get(1))
                            .toList();
        } catch (CertificateParsingException e) {
            return List.of();
        }
    }

    /** Whether this is an IP address, not a name. */
    static boolean isAddress(String host) {
        return ADDRESS.matcher(host).matches();
    }

    /** Whether clients take the certificate from a host with this name or IP address. */
    public boolean fit(String host) {
        if (isAddress(host)) {
            return addresses.stream().anyMatch(address -> isSame(address, host));
        }
        int dot = host.indexOf('.');
        return hosts.stream()
                .anyMatch(name ->
                        name.equalsIgnoreCase(host) || (dot > 0 && name.equalsIgnoreCase("*" + host.substring(dot))));
    }

    /** An address of IPv6 can be written in many ways. */
    private static boolean isSame(String address, String other) {
        try {
            return InetAddress.getByName(address).equals(InetAddress.getByName(other));
        } catch (UnknownHostException e) {
            return false;
        }
    }

    /** The hosts, and then the addresses. */
    List<String> all() {
        return Stream.concat(hosts.stream(), addresses.stream()).toList();
    }

    /** All of them, for people. */
    @Override
    public String toString() {
        List<String> all = all();
        return all.isEmpty() ? "no host" : String.join(", ", all);
    }
}
