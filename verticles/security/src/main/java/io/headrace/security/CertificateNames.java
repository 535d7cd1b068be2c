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
 * The hosts that a certificate covers, matched as clients match them (RFC 6125, section 6.4). Used to predict the
 * result of hostname verification, never for access decisions.
 *
 * @param hosts the host names; the first label may be {@code *}
 * @param addresses the IP addresses
 */
public record CertificateNames(List<String> hosts, List<String> addresses) {
    private static final Pattern ADDRESS = Pattern.compile("[0-9]+(\\.[0-9]+){3}|[0-9a-fA-F:]*:[0-9a-fA-F:.]*");

    // Subject alternative name types (RFC 5280, section 4.2.1.6).
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;

    public CertificateNames {
        hosts = List.copyOf(hosts);
        addresses = List.copyOf(addresses);
    }

    /** Extracts the subject alternative names. Falls back to the common name if they include no host name. */
    public static CertificateNames of(X509Certificate certificate) {
        List<String> hosts = alternativeNames(certificate, DNS_NAME);
        String common = GeneratedCertificates.userOf(certificate);
        return new CertificateNames(
                hosts.isEmpty() && common != null ? List.of(common) : hosts, alternativeNames(certificate, IP_ADDRESS));
    }

    private static List<String> alternativeNames(X509Certificate certificate, int kind) {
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

    /** Returns whether the host is an IP address literal. */
    static boolean isAddress(String host) {
        return ADDRESS.matcher(host).matches();
    }

    /** Returns whether clients accept the certificate for the given host name or IP address. */
    public boolean matches(String host) {
        if (isAddress(host)) {
            return addresses.stream().anyMatch(address -> isSameAddress(address, host));
        }
        int dot = host.indexOf('.');
        return hosts.stream()
                .anyMatch(name ->
                        name.equalsIgnoreCase(host) || (dot > 0 && name.equalsIgnoreCase("*" + host.substring(dot))));
    }

    /** Compares parsed addresses, because an IPv6 address has several textual forms. */
    private static boolean isSameAddress(String address, String other) {
        try {
            return InetAddress.getByName(address).equals(InetAddress.getByName(other));
        } catch (UnknownHostException e) {
            return false;
        }
    }

    /** Returns the host names followed by the addresses. */
    List<String> all() {
        return Stream.concat(hosts.stream(), addresses.stream()).toList();
    }

    /** Returns all names as a human-readable list. */
    @Override
    public String toString() {
        List<String> all = all();
        return all.isEmpty() ? "no host" : String.join(", ", all);
    }
}
