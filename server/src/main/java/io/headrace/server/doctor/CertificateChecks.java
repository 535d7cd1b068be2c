/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import io.headrace.codecs.node.Endpoint;
import io.headrace.pem.Pem;
import io.headrace.security.CertificateNames;
import io.headrace.server.StartException;
import io.headrace.server.health.CertificateExpiry;
import io.headrace.server.ports.ListenerConfig;
import io.headrace.server.settings.IoErrorMessages;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Checks user-supplied certificates. Generated certificates are skipped because the server renews them automatically.
 */
final class CertificateChecks {

    private CertificateChecks() {}

    static void run(Settings settings, Instant now, Findings findings) {
        if (!settings.get(Settings.SECURITY).isSecured()) {
            return;
        }
        ListenerConfig exposure;
        try {
            exposure = ListenerConfig.of(settings);
        } catch (StartException e) {
            return; // Reported by ListenChecks.
        }
        for (Setting<Optional<Path>> setting : List.of(Settings.TLS_CERTIFICATE, Settings.CLUSTER_CERTIFICATE)) {
            List<String> hosts = ListenChecks.listeners(
                            settings, settings.zooKeeper().isPresent())
                    .values()
                    .stream()
                    .filter(listener -> certificateOf(listener, settings).equals(setting))
                    // A separately advertised HTTP address implies a proxy with its own certificate.
                    .filter(listener -> !listener.equals(Settings.ADVERTISED_HTTP)
                            || settings.get(listener).isEmpty())
                    .map(listener -> exposure.of(listener, 0).host())
                    .distinct()
                    .toList();
            settings.get(setting)
                    .ifPresent(file -> check(setting.name().replace('-', ' '), file, hosts, now, findings));
        }
    }

    private static Setting<Optional<Path>> certificateOf(Setting<Optional<Endpoint>> listener, Settings settings) {
        boolean isForClients = !listener.equals(Settings.ADVERTISED_BUS);
        return isForClients && settings.get(Settings.TLS_CERTIFICATE).isPresent()
                ? Settings.TLS_CERTIFICATE
                : Settings.CLUSTER_CERTIFICATE;
    }

    private static void check(String check, Path file, Collection<String> hosts, Instant now, Findings findings) {
        X509Certificate certificate;
        try {
            certificate = Pem.certificates(Files.readAllBytes(file)).stream()
                    .findFirst()
                    .orElseThrow(() -> new IOException("no certificate found"));
        } catch (IOException e) {
            findings.problem(
                    check,
                    "cannot load " + file + ": " + IoErrorMessages.describe(e),
                    "specify a PEM certificate that the current user can read");
            return;
        }
        CertificateNames names = CertificateNames.of(certificate);
        List<String> missing =
                hosts.stream().filter(host -> !names.matches(host)).toList();
        Instant expiry = certificate.getNotAfter().toInstant();
        if (!missing.isEmpty()) {
            findings.problem(
                    check,
                    file + " is valid for " + names + ", but the server advertises " + String.join(" and ", missing)
                            + ", so peers will reject it",
                    "use a certificate that covers the advertised host, or advertise a matching host" + " with --"
                            + Settings.ADVERTISED_HOST.name());
        } else if (now.isAfter(expiry)) {
            findings.problem(check, file + " expired at " + expiry, "replace the certificate; no restart is required");
        } else if (new CertificateExpiry(file, certificate).isNear(now)) {
            findings.warning(
                    check,
                    file + " expires at " + expiry,
                    "replace the certificate before it expires; no restart is required");
        } else {
            findings.ok(check, "valid for " + names + " until " + expiry);
        }
    }
}
